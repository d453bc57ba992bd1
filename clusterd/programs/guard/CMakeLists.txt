# The executable `clusterd`: it must go on when everything else can't, so it links nothing but libc. No exceptions, no RTTI, no
# C++ runtime: the linker is the C one, and tests/guard checks that libc is the only library NEEDED.
file(GLOB guard_sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*.cpp)
set(CMAKE_CXX_IMPLICIT_LINK_LIBRARIES "")   # or CMake adds libstdc++ to what the C linker links
unity_sources(guard_sources clusterd ${guard_sources})
add_executable(clusterd ${guard_sources})
target_include_directories(clusterd PRIVATE ${PROJECT_SOURCE_DIR})
target_compile_options(clusterd PRIVATE -fno-exceptions -fno-rtti -fno-threadsafe-statics)
# libstdc++'s assertions need its runtime. g++ 15 enables them in unoptimised builds, and some distributions always do.
target_compile_options(clusterd PRIVATE -U_GLIBCXX_ASSERTIONS -D_GLIBCXX_NO_ASSERTIONS)
target_compile_definitions(clusterd PRIVATE CLUSTERD_VERSION="${PROJECT_VERSION}")
target_link_libraries(clusterd PRIVATE revision)
target_link_options(clusterd PRIVATE -static-libgcc)
set_target_properties(clusterd PROPERTIES LINKER_LANGUAGE C RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/bin)
install(TARGETS clusterd RUNTIME DESTINATION sbin)
