// libsystemd for agent hosts and tools. Code in the namespace clusterd that includes this header loads the library at its first
// call, so a process that manages no unit does not load the library. A function that is missing here still works, but links the
// library.
#pragma once

#include "clusterd/platform/os/lazy_library.hpp"

#include <systemd/sd-bus.h>
#include <systemd/sd-journal.h>

namespace clusterd {

inline constexpr char const* libsystemd_file = "libsystemd.so.0";

CLUSTERD_LAZY_FUNCTION(libsystemd_file, sd_bus_add_match);
CLUSTERD_LAZY_FUNCTION(libsystemd_file, sd_bus_call_method);
CLUSTERD_LAZY_FUNCTION(libsystemd_file, sd_bus_close_unref);
CLUSTERD_LAZY_FUNCTION(libsystemd_file, sd_bus_error_free);
CLUSTERD_LAZY_FUNCTION(libsystemd_file, sd_bus_get_events);
CLUSTERD_LAZY_FUNCTION(libsystemd_file, sd_bus_get_fd);
CLUSTERD_LAZY_FUNCTION(libsystemd_file, sd_bus_get_property);
CLUSTERD_LAZY_FUNCTION(libsystemd_file, sd_bus_get_property_string);
CLUSTERD_LAZY_FUNCTION(libsystemd_file, sd_bus_get_property_strv);
CLUSTERD_LAZY_FUNCTION(libsystemd_file, sd_bus_get_property_trivial);
CLUSTERD_LAZY_FUNCTION(libsystemd_file, sd_bus_is_open);
CLUSTERD_LAZY_FUNCTION(libsystemd_file, sd_bus_message_enter_container);
CLUSTERD_LAZY_FUNCTION(libsystemd_file, sd_bus_message_exit_container);
CLUSTERD_LAZY_FUNCTION(libsystemd_file, sd_bus_message_get_path);
CLUSTERD_LAZY_FUNCTION(libsystemd_file, sd_bus_message_peek_type);
CLUSTERD_LAZY_FUNCTION(libsystemd_file, sd_bus_message_read);
CLUSTERD_LAZY_FUNCTION(libsystemd_file, sd_bus_message_skip);
CLUSTERD_LAZY_FUNCTION(libsystemd_file, sd_bus_message_unref);
CLUSTERD_LAZY_FUNCTION(libsystemd_file, sd_bus_new);
CLUSTERD_LAZY_FUNCTION(libsystemd_file, sd_bus_open_system);
CLUSTERD_LAZY_FUNCTION(libsystemd_file, sd_bus_process);
CLUSTERD_LAZY_FUNCTION(libsystemd_file, sd_bus_set_address);
CLUSTERD_LAZY_FUNCTION(libsystemd_file, sd_bus_set_bus_client);
CLUSTERD_LAZY_FUNCTION(libsystemd_file, sd_bus_set_method_call_timeout);
CLUSTERD_LAZY_FUNCTION(libsystemd_file, sd_bus_start);
CLUSTERD_LAZY_FUNCTION(libsystemd_file, sd_bus_unref);
CLUSTERD_LAZY_FUNCTION(libsystemd_file, sd_journal_add_match);
CLUSTERD_LAZY_FUNCTION(libsystemd_file, sd_journal_close);
CLUSTERD_LAZY_FUNCTION(libsystemd_file, sd_journal_get_data);
CLUSTERD_LAZY_FUNCTION(libsystemd_file, sd_journal_get_realtime_usec);
CLUSTERD_LAZY_FUNCTION(libsystemd_file, sd_journal_open);
CLUSTERD_LAZY_FUNCTION(libsystemd_file, sd_journal_previous);
CLUSTERD_LAZY_FUNCTION(libsystemd_file, sd_journal_seek_tail);
#undef sd_journal_sendv
CLUSTERD_LAZY_FUNCTION(libsystemd_file, sd_journal_sendv);

}  // namespace clusterd
