// libcurl, loaded when the first request is made. Linked, it would bring 29 libraries into every clusterd-worker and agent host, also where nothing is asked by
// HTTP, and triple the time that a new one takes to start after a crash (docs/internals/decisions/0017-curl-for-the-witness.md). Called by the witness, by agents/ and by clusterctl for a daemon that is far away.
#pragma once

#include "clusterd/core/model/result.hpp"

#include <curl/curl.h>

#include <memory>
#include <string>

namespace clusterd {

struct CurlLibrary {
    decltype(&::curl_global_init) global_init;
    decltype(&::curl_easy_init) easy_init;
    decltype(&::curl_easy_reset) easy_reset;
    decltype(&::curl_easy_setopt) easy_setopt;  // unlike the macro of that name it checks no types: numbers are long or curl_off_t
    decltype(&::curl_easy_getinfo) easy_getinfo;
    decltype(&::curl_easy_perform) easy_perform;
    decltype(&::curl_easy_pause) easy_pause;
    decltype(&::curl_easy_strerror) easy_strerror;
    decltype(&::curl_easy_cleanup) easy_cleanup;
    decltype(&::curl_multi_init) multi_init;
    decltype(&::curl_multi_add_handle) multi_add_handle;
    decltype(&::curl_multi_remove_handle) multi_remove_handle;
    decltype(&::curl_multi_perform) multi_perform;
    decltype(&::curl_multi_poll) multi_poll;
    decltype(&::curl_multi_info_read) multi_info_read;
    decltype(&::curl_multi_cleanup) multi_cleanup;
    decltype(&::curl_slist_append) slist_append;
    decltype(&::curl_slist_free_all) slist_free_all;
    decltype(&::curl_getdate) getdate;
    decltype(&::curl_version_info) version_info;
};

Result<Done> load_curl();   // any number of times, from any thread
CurlLibrary const& curl();  // once that has worked

struct CurlDeleter {
    void operator()(CURL* easy) const { curl().easy_cleanup(easy); }
    void operator()(curl_slist* list) const { curl().slist_free_all(list); }
};
using CurlHandle = std::unique_ptr<CURL, CurlDeleter>;
using CurlList = std::unique_ptr<curl_slist, CurlDeleter>;
void append(CurlList& list, std::string const& line);

// Sets what every request of a daemon needs: the URL, only HTTP and HTTPS, no signals, and a timeout that also covers name resolution.
// `error` has CURL_ERROR_SIZE bytes and must outlive the request.
void set_up_request(CURL* easy, std::string const& url, char* error);

void allow_only_protocols(CURL* easy, long protocols);  // a sum of CURLPROTO_ values
// Without this, a name server that does not respond holds a request past its timeout. It has no effect before libcurl 7.87.
void abandon_resolver_on_timeout(CURL* easy);

// The library that is loaded may be older or smaller than the one whose headers the program was compiled with.
Result<Done> check_curl_can_mail(curl_version_info_data const& loaded);
Result<Done> check_curl_can_sign_for_s3(curl_version_info_data const& loaded);

}  // namespace clusterd
