# Options of the compiler and the linker that apply to every target.

set(oldest_GNU 16)
set(oldest_Clang 22)
if(CMAKE_CROSSCOMPILING)
  set(oldest_GNU 15)   # The cross compiler of packaging/install-toolchain is a release behind.
endif()
if(CMAKE_CXX_COMPILER_VERSION VERSION_LESS "${oldest_${CMAKE_CXX_COMPILER_ID}}")
  message(FATAL_ERROR "clusterd needs GCC ${oldest_GNU} or clang ${oldest_Clang}, but ${CMAKE_CXX_COMPILER} has version "
                      "${CMAKE_CXX_COMPILER_VERSION}. Install a newer one, for example with packaging/install-toolchain, and "
                      "delete ${PROJECT_BINARY_DIR}.")
endif()

# clang must use the C++ library of the g++ on the PATH. By itself, it finds only a GCC below /usr.
set(gcc g++)
if(CMAKE_CXX_COMPILER_ID STREQUAL GNU)
  set(gcc ${CMAKE_CXX_COMPILER})
endif()
execute_process(COMMAND ${gcc} -print-libgcc-file-name OUTPUT_VARIABLE libgcc OUTPUT_STRIP_TRAILING_WHITESPACE
                COMMAND_ERROR_IS_FATAL ANY)
file(REAL_PATH ${libgcc} libgcc)
cmake_path(GET libgcc PARENT_PATH gcc_directory)
set(clang_library --gcc-install-dir=${gcc_directory})
if(CMAKE_CXX_COMPILER_ID STREQUAL Clang)
  add_compile_options($<$<COMPILE_LANGUAGE:CXX>:${clang_library}>)
  add_link_options($<$<LINK_LANGUAGE:CXX>:${clang_library}>)
endif()

# A GCC that was configured for a glibc before 2.30, as conda-forge's is, would time these waits by the wall clock. Setting that
# clock back would then prolong them. The pure rooms never wait.
if(NOT CLUSTERD_CORE_ONLY)
  foreach(wait COND_CLOCKWAIT MUTEX_CLOCKLOCK RWLOCK_CLOCKLOCK)
    add_compile_options(-D_GLIBCXX_USE_PTHREAD_${wait}=1)
  endforeach()
endif()

find_program(CCACHE ccache)
if(CCACHE)
  # Paths count from the top of the tree, so a clean clone elsewhere compiles only what differs.
  # The depend mode saves a run of the preprocessor for every file that is not in the cache.
  # The compilers are faster if their heap has huge pages, grows in large steps and keeps freed blocks at hand.
  string(JOIN :glibc.malloc. heap glibc.malloc.hugetlb=1 top_pad=67108864 mmap_threshold=33554432 tcache_count=2000)
  set(CMAKE_CXX_COMPILER_LAUNCHER env GLIBC_TUNABLES=${heap} CCACHE_BASEDIR=${PROJECT_SOURCE_DIR} CCACHE_NOHASHDIR=1 CCACHE_DEPEND=1
                                  ${CCACHE})
endif()

# Warnings are errors only in the preset `ci`, so that a newer compiler's new warning never stops a user's build.
add_compile_options(-Wall -Wextra -Wconversion -Wno-sign-conversion -Wno-missing-field-initializers -Wno-psabi)
if(NOT CLUSTERD_UNITY)
  add_compile_options(-Wshadow)
elseif(CMAKE_CXX_COMPILER_ID STREQUAL GNU)
  # In a batch, the full -Wshadow objects to names from other files, and GCC mistakes each source file for a header.
  add_compile_options(-Wshadow=local -Wno-subobject-linkage)
endif()

# The linker takes a whole batch when a program needs one function of it. These options drop the unused rest again.
add_compile_options(-ffunction-sections -fdata-sections)
add_link_options(-Wl,--gc-sections)

if(CLUSTERD_SANITIZE)
  add_compile_options(-fsanitize=${CLUSTERD_SANITIZE} -fno-sanitize-recover=all -fno-omit-frame-pointer -g1
                      $<$<CXX_COMPILER_ID:GNU>:-Wno-maybe-uninitialized>)  # It is false under sanitizers (GCC bug 105562).
  add_link_options(-fsanitize=${CLUSTERD_SANITIZE})
  if(CLUSTERD_SANITIZE MATCHES "address")
    add_compile_options(-fno-sanitize=null,alignment)  # They double the compile time, and ASan reports the use of a null pointer.
  endif()
  if(CLUSTERD_SANITIZE MATCHES "thread")
    add_compile_options($<$<CXX_COMPILER_ID:GNU>:-Wno-tsan>)  # Asio uses fences, which TSan does not model.
  endif()
else()
  add_link_options(-Wl,-z,relro,-z,now)  # With `now`, no symbol is looked up for the first time during an emergency stop.
endif()

# Packed relocations take about 2% of the space of the usual ones. They need binutils 2.38, and glibc 2.36, which defines DT_RELR.
include(CheckLinkerFlag)
include(CheckSymbolExists)
check_symbol_exists(DT_RELR elf.h CLUSTERD_LIBC_HAS_RELR)
check_linker_flag(C "-Wl,--fatal-warnings,-z,pack-relative-relocs" CLUSTERD_LINKER_HAS_RELR)
if(CLUSTERD_LIBC_HAS_RELR AND CLUSTERD_LINKER_HAS_RELR)
  set(CLUSTERD_PACKED_RELOCATIONS -Wl,-z,pack-relative-relocs)
endif()
