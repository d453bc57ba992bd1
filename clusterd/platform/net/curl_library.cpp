#include "clusterd/platform/net/curl_library.hpp"

#include <dlfcn.h>
#include <mutex>
#include <string_view>

namespace clusterd {

namespace {

CurlLibrary library{};

std::string load() {
    void* const handle = ::dlopen("libcurl.so.4", RTLD_NOW | RTLD_LOCAL);
    if (!handle) return std::string("libcurl can't be loaded (package libcurl4 or libcurl): ") + ::dlerror();
    std::string missing;
    auto const find = [&](auto& function, char const* name) {
        void* const found = ::dlsym(handle, name);
        if (!found) missing = name;
        function = reinterpret_cast<std::remove_reference_t<decltype(function)>>(found);
    };
    find(library.global_init, "curl_global_init");
    find(library.easy_init, "curl_easy_init");
    find(library.easy_reset, "curl_easy_reset");
    find(library.easy_setopt, "curl_easy_setopt");
    find(library.easy_getinfo, "curl_easy_getinfo");
    find(library.easy_perform, "curl_easy_perform");
    find(library.easy_pause, "curl_easy_pause");
    find(library.easy_strerror, "curl_easy_strerror");
    find(library.easy_cleanup, "curl_easy_cleanup");
    find(library.multi_init, "curl_multi_init");
    find(library.multi_add_handle, "curl_multi_add_handle");
    find(library.multi_remove_handle, "curl_multi_remove_handle");
    find(library.multi_perform, "curl_multi_perform");
    find(library.multi_poll, "curl_multi_poll");
    find(library.multi_info_read, "curl_multi_info_read");
    find(library.multi_cleanup, "curl_multi_cleanup");
    find(library.slist_append, "curl_slist_append");
    find(library.slist_free_all, "curl_slist_free_all");
    find(library.getdate, "curl_getdate");
    find(library.version_info, "curl_version_info");
    if (!missing.empty()) return "libcurl is too old: the library has no function " + missing;
    return library.global_init(CURL_GLOBAL_DEFAULT) == CURLE_OK ? "" : "libcurl can't be initialised";
}

}  // namespace

// A failure is not remembered, because the first call may come at a moment when the process has no free descriptor.
Result<Done> load_curl() {
    static std::mutex mutex;
    static bool loaded = false;
    std::lock_guard const lock(mutex);
    std::string const why_not = loaded ? "" : load();
    loaded = why_not.empty();
    return loaded ? Result<Done>(Done{}) : Error{why_not};
}

CurlLibrary const& curl() { return library; }

void append(CurlList& list, std::string const& line) {
    if (curl_slist* const longer = library.slist_append(list.get(), line.c_str())) {
        [[maybe_unused]] curl_slist* const same = list.release();
        list.reset(longer);
    }
}

void set_up_request(CURL* easy, std::string const& url, char* error) {
    library.easy_setopt(easy, CURLOPT_ERRORBUFFER, error);
    library.easy_setopt(easy, CURLOPT_URL, url.c_str());
    library.easy_setopt(easy, CURLOPT_NOSIGNAL, 1L);
    allow_only_protocols(easy, CURLPROTO_HTTP | CURLPROTO_HTTPS);
    abandon_resolver_on_timeout(easy);
}

// The newer option, CURLOPT_PROTOCOLS_STR, is unknown before libcurl 7.85, which would then allow every protocol.
void allow_only_protocols(CURL* easy, long protocols) {
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wdeprecated-declarations"
    library.easy_setopt(easy, CURLOPT_PROTOCOLS, protocols);
#pragma GCC diagnostic pop
}

void abandon_resolver_on_timeout([[maybe_unused]] CURL* easy) {
#if CURL_AT_LEAST_VERSION(7, 87, 0)
    library.easy_setopt(easy, CURLOPT_QUICK_EXIT, 1L);
#endif
}

Result<Done> check_curl_can_mail(curl_version_info_data const& loaded) {
    for (char const* const* protocol = loaded.protocols; *protocol != nullptr; ++protocol)
        if (std::string_view(*protocol) == "smtp") return Done{};
    return Error{"the installed libcurl was built without SMTP. Install the full package libcurl (on Red Hat's systems: dnf swap libcurl-minimal libcurl-full), and restart clusterd"};
}

// An older library signs an upload as if its body were empty, and the server then refuses it like a wrong key.
Result<Done> check_curl_can_sign_for_s3(curl_version_info_data const& loaded) {
    if (loaded.version_num >= CURL_VERSION_BITS(7U, 87U, 0U)) return Done{};
    return Error{std::string("a witness on S3 needs libcurl 7.87 or later, but this machine has ") + loaded.version + ". Use another third vote, such as 'clusterctl witness' or etcd"};
}

}  // namespace clusterd
