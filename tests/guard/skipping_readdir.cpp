// Preloaded into the guard. Every second listing misses the directory that SKIPPED_ENTRY names, as a listing of cgroups can.
#include <dirent.h>
#include <dlfcn.h>
#include <cstdlib>
#include <cstring>

// NOLINTNEXTLINE(readability-inconsistent-declaration-parameter-name): libc's name for the parameter is reserved.
extern "C" dirent* readdir(DIR* listing) {
    static unsigned times_listed = 0;
    auto const next_entry = reinterpret_cast<dirent* (*)(DIR*)>(dlsym(RTLD_NEXT, "readdir"));
    char const* const skipped = std::getenv("SKIPPED_ENTRY");
    dirent* const entry = next_entry(listing);
    if (entry == nullptr || skipped == nullptr || std::strcmp(entry->d_name, skipped) != 0) return entry;
    return times_listed++ % 2 == 0 ? next_entry(listing) : entry;
}
