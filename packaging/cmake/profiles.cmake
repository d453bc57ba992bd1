# add_shipped_profiles(TARGET) puts the texts of config/applications/ into TARGET, so that the programs have them wherever they run.
function(add_shipped_profiles target)
  file(GLOB profiles CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/config/applications/*.xml)
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${profiles})
  set(entries "")
  foreach(profile IN LISTS profiles)
    cmake_path(GET profile FILENAME name)
    file(READ ${profile} text)
    string(APPEND entries "        {\"${name}\", R\"profile(${text})profile\"},\n")
  endforeach()
  set(source ${PROJECT_BINARY_DIR}/shipped_profile_texts.cpp)
  file(CONFIGURE OUTPUT ${source} @ONLY CONTENT [[
#include "config/profiles/shipped.hpp"

std::map<std::string, std::string_view> clusterd::shipped_profile_texts() {
    return {
@entries@    };
}
]])
  target_sources(${target} PRIVATE ${source})
endfunction()
