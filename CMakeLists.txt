# One target per room (docs/internals/map.md says what each room is for). A room is a folder; its sources are all *.cpp in it.
cmake_minimum_required(VERSION 4.4)
project(clusterd VERSION 0.8.0 LANGUAGES CXX C)

set(CMAKE_C_STANDARD 23)
set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
if(NOT CMAKE_BUILD_TYPE)
  set(CMAKE_BUILD_TYPE Release CACHE STRING "" FORCE)
endif()

set(CLUSTERD_TESTS AUTO CACHE STRING "Build the tests: ON, OFF, or AUTO (if GoogleTest is installed)")
option(CLUSTERD_PROTOCOL_TESTS "With the tests, also build those of the suites protocol and mutants" ON)
option(CLUSTERD_CORE_ONLY "Build only the pure rooms and their tests (sanitizer runs)" OFF)
option(CLUSTERD_FUZZ "Also build the fuzz targets (needs clang; preset asan)" OFF)
option(CLUSTERD_UNITY "Compile the source files of a library together" ON)
set(CLUSTERD_SANITIZE "" CACHE STRING "Sanitizers, e.g. address,undefined")

include(packaging/cmake/compiler.cmake)
include(packaging/cmake/quick.cmake)
include(packaging/cmake/portable.cmake)
include(packaging/cmake/older_libstdcxx.cmake)
include(packaging/cmake/unity.cmake)
include(packaging/cmake/revision.cmake)
include(packaging/cmake/console.cmake)
include(packaging/cmake/profiles.cmake)

find_package(PkgConfig REQUIRED)
find_package(Threads REQUIRED)
pkg_check_modules(TINYXML2 REQUIRED IMPORTED_TARGET tinyxml2)
pkg_check_modules(XXHASH REQUIRED IMPORTED_TARGET libxxhash>=0.8)
pkg_check_modules(SODIUM REQUIRED IMPORTED_TARGET libsodium)
find_package(fmt 9 REQUIRED)
find_package(Boost 1.81 CONFIG REQUIRED COMPONENTS json)
pkg_check_modules(NLROUTE REQUIRED IMPORTED_TARGET libnl-route-3.0)
pkg_check_modules(MOUNT REQUIRED IMPORTED_TARGET mount blkid)
if(NOT CLUSTERD_CORE_ONLY)
  pkg_check_modules(MNL REQUIRED IMPORTED_TARGET libmnl)
  pkg_check_modules(SYSTEMD REQUIRED IMPORTED_TARGET libsystemd)
  pkg_check_modules(CURL REQUIRED IMPORTED_TARGET libcurl>=7.75)
  pkg_check_modules(PQ REQUIRED libpq)
  pkg_check_modules(MARIADB REQUIRED libmariadb)
  pkg_check_modules(SSL REQUIRED IMPORTED_TARGET libssl libcrypto)
  find_library(PAM pam REQUIRED)   # has no .pc file on every system
  find_library(SGUTILS sgutils2 REQUIRED)   # has no .pc file
  pkg_check_modules(PROMETHEUS REQUIRED IMPORTED_TARGET prometheus-cpp-core)
  find_package(CLI11 2.1 REQUIRED)
endif()

# room(NAME FOLDER [LINKS...]): a static library of every *.cpp below FOLDER but main.cpp. A folder without sources is headers only.
function(room name folder)
  file(GLOB_RECURSE sources CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/${folder}/*.cpp)
  list(FILTER sources EXCLUDE REGEX "/main\\.cpp$")
  if(sources)
    unity_with_subfolders(${folder})
    unity_sources(sources ${name} ${sources})
    add_library(${name} STATIC ${sources})
    target_include_directories(${name} PUBLIC ${PROJECT_SOURCE_DIR})
    target_link_libraries(${name} PUBLIC ${ARGN})
  else()
    add_library(${name} INTERFACE)
    target_include_directories(${name} INTERFACE ${PROJECT_SOURCE_DIR})
    target_link_libraries(${name} INTERFACE ${ARGN})
  endif()
endfunction()

# feature_part(TARGET PART): each feature's folder PART is built into the library of the layer or the program that runs it.
function(feature_part target part)
  file(GLOB_RECURSE sources CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/clusterd/features/*.cpp)
  list(FILTER sources INCLUDE REGEX "/clusterd/features/[a-z]+/${part}/")
  unity_sources(sources ${target} ${sources})
  target_sources(${target} PRIVATE ${sources})
endfunction()

room(core clusterd/core)                                 # PURE: standard library only
room(simulation clusterd/simulation core)                # PURE: two cores and the world around them, in virtual time
room(config config core PkgConfig::TINYXML2 fmt::fmt)
add_shipped_profiles(config)
room(wire clusterd/wire core Boost::json PkgConfig::SODIUM fmt::fmt)   # bytes <-> values
room(diagnosis clusterd/diagnosis wire)                  # PURE: the status document, and what it means
room(operations clusterd/operations diagnosis config)    # PURE: the runner of procedures, and the features' models
feature_part(operations model)

if(NOT CLUSTERD_CORE_ONLY)
  # The platform layer.
  room(os clusterd/platform/os config wire PkgConfig::SYSTEMD PkgConfig::MOUNT fmt::fmt Threads::Threads)
  room(loop clusterd/platform/loop os Boost::headers Threads::Threads)
  room(net clusterd/platform/net os PkgConfig::NLROUTE resolv ${CMAKE_DL_LIBS})   # libcurl is loaded when it is first needed
  room(daemonclient clusterd/platform/daemon core Boost::headers Threads::Threads)
  room(guardclient clusterd/platform/guard os)
  room(databases clusterd/platform/databases net ${CMAKE_DL_LIBS})   # the client libraries are loaded when they are first needed
  target_include_directories(databases SYSTEM INTERFACE ${PQ_INCLUDE_DIRS})
  get_target_property(databases_type databases TYPE)
  if(NOT databases_type STREQUAL INTERFACE_LIBRARY)
    target_include_directories(databases SYSTEM PRIVATE ${PQ_INCLUDE_DIRS})
  endif()
  room(machine clusterd/platform/machine databases)

  # Adapters, resources, agents, and what the features' jobs and commands share.
  room(link clusterd/adapters/link wire net)
  room(quorum clusterd/adapters/quorum wire net)
  room(store clusterd/adapters/store wire os)
  room(files clusterd/features/data/machine/files machine Boost::headers)
  room(accounts clusterd/features/data/machine/accounts os)
  room(copies clusterd/features/data/machine/copies files PkgConfig::XXHASH)
  room(gate clusterd/adapters/gate net PkgConfig::MNL)
  room(connections clusterd/adapters/connections net PkgConfig::MNL)
  room(hosts clusterd/adapters/hosts wire guardclient)
  room(metrics clusterd/adapters/metrics diagnosis os Boost::headers PkgConfig::PROMETHEUS)
  room(api clusterd/adapters/api diagnosis os Boost::headers)
  room(actions clusterd/adapters/actions operations machine quorum daemonclient)
  room(servers clusterd/features/databases/machine actions)
  room(installation clusterd/features/setup/machine actions)
  room(applications clusterd/features/protect/machine machine accounts)
  room(resources resources guardclient daemonclient net databases machine ${SGUTILS})
  room(agents agents wire guardclient net databases machine)

  target_link_libraries(resources PUBLIC agents)   # a virtual server checks its real servers
  target_link_libraries(resources PUBLIC daemonclient)   # a copied directory gets its lease from the daemon
  # libmariadb is loaded when it is first needed.
  target_include_directories(resources SYSTEM PRIVATE ${MARIADB_INCLUDE_DIRS})

  # Programs.
  room(agenthost clusterd/programs/agent resources agents diagnosis)
  target_link_libraries(agenthost PUBLIC hosts store)
  feature_part(agenthost job)
  room(duties clusterd/duties loop api)
  room(worker clusterd/programs/worker duties link quorum store gate hosts metrics)
  feature_part(worker duty)
  target_link_libraries(worker PUBLIC operations connections accounts machine)
  target_link_libraries(agenthost PUBLIC files copies)
  target_compile_definitions(worker PRIVATE CLUSTERD_VERSION="${PROJECT_VERSION}")

  # program(NAME FOLDER DESTINATION [LINKS...])
  function(program name folder destination)
    if(EXISTS ${PROJECT_SOURCE_DIR}/${folder}/main.cpp)
      add_executable(${name} ${folder}/main.cpp)
      target_include_directories(${name} PRIVATE ${PROJECT_SOURCE_DIR})
      target_link_libraries(${name} PRIVATE ${ARGN} older-libstdcxx)
      target_link_options(${name} PRIVATE -Wl,--as-needed ${CLUSTERD_PACKED_RELOCATIONS})
      portable_program(${name})
      set_target_properties(${name} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/bin)
      install(TARGETS ${name} RUNTIME DESTINATION ${destination})
    endif()
  endfunction()
  program(clusterd-worker clusterd/programs/worker libexec/clusterd worker)   # only the guard starts it
  program(clusterd-disk clusterd/programs/disk libexec/clusterd quorum)   # only the worker starts it
  program(cluster-agent clusterd/programs/agent libexec/clusterd agenthost)
  room(console clusterd/programs/console daemonclient os diagnosis Boost::headers PkgConfig::SSL Threads::Threads)
  target_compile_definitions(console PRIVATE CLUSTERD_VERSION="${PROJECT_VERSION}")
  program(clusterd-console clusterd/programs/console libexec/clusterd console)   # only `clusterctl console` starts it
  program(clusterd-login clusterd/programs/login libexec/clusterd ${PAM})   # only its socket unit starts it
  program(cluster-crm clusterd/programs/crm libexec/clusterd)   # stands in for Pacemaker's tools; only OCF agents call it
  add_library(ganesha-grace MODULE clusterd/programs/ganesha/grace_checks.cpp)   # preloaded into nfs-ganesha; needs only libc
  target_link_libraries(ganesha-grace PRIVATE Threads::Threads ${CMAKE_DL_LIBS})
  target_link_options(ganesha-grace PRIVATE -Wl,--as-needed)
  set_target_properties(ganesha-grace PROPERTIES PREFIX "" LIBRARY_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/bin)
  install(TARGETS ganesha-grace LIBRARY DESTINATION libexec/clusterd)
  room(remote clusterd/programs/remote console)
  program(clusterd-remote clusterd/programs/remote libexec/clusterd remote CLI11::CLI11 PkgConfig::SYSTEMD)
  if(CMAKE_BUILD_TYPE STREQUAL Release)
    # Beast, coroutines and TLS are slow to compile, and these programs mostly forward requests.
    # GCC wrongly reports a mismatch between Asio's operator new and operator delete for coroutine frames.
    target_compile_options(console PRIVATE -O1 -Wno-mismatched-new-delete)
    target_compile_options(clusterd-remote PRIVATE -O1)
  endif()
  room(witness clusterd/programs/witness console config)
  program(clusterd-witness clusterd/programs/witness libexec/clusterd witness PkgConfig::SYSTEMD)   # only `clusterctl witness` starts it
  room(sentinel clusterd/programs/sentinel daemonclient diagnosis Boost::headers Threads::Threads)
  program(clusterd-sentinel clusterd/programs/sentinel libexec/clusterd sentinel CLI11::CLI11 PkgConfig::SYSTEMD)
  room(clusterctlverbs clusterd/programs/clusterctl diagnosis config quorum simulation net databases daemonclient Boost::headers Threads::Threads PkgConfig::SODIUM CLI11::CLI11 fmt::fmt revision)
  feature_part(clusterctlverbs command)
  target_link_libraries(clusterctlverbs PUBLIC servers installation applications)
  target_link_libraries(agenthost PUBLIC servers applications)
  target_compile_definitions(clusterctlverbs PRIVATE CLUSTERD_VERSION="${PROJECT_VERSION}")
  program(clusterctl clusterd/programs/clusterctl bin clusterctlverbs)   # for everybody who may look
  if(EXISTS ${PROJECT_SOURCE_DIR}/clusterd/programs/guard/CMakeLists.txt)
    add_subdirectory(clusterd/programs/guard)   # the executable `clusterd`: libc only, so it has rules of its own
  endif()
endif()

include(packaging/cmake/size.cmake)
include(packaging/cmake/on_demand.cmake)

if(NOT CLUSTERD_CORE_ONLY)
  add_subdirectory(packaging)
endif()

enable_testing()
add_subdirectory(tests)
