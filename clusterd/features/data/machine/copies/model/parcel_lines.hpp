// Parcels as lines of a job. Only line feeds are escaped, because base64 would cost more time than the rest of the copying.
#pragma once

#include "clusterd/features/data/machine/files/exchange/parcels.hpp"

namespace clusterd::copying {

std::string line_of_parcel(files::Parcel const& parcel);
std::optional<files::Parcel> parcel_of_line(std::string_view line);

}  // namespace clusterd::copying
