// See alert.hpp.
#include "clusterd/programs/agent/alert.hpp"

#include "agents/curl.hpp"
#include "agents/text.hpp"
#include "clusterd/wire/json_builder.hpp"
#include "config/text/values.hpp"
#include "config/text/words.hpp"
#include "clusterd/platform/os/run_child.hpp"
#include "clusterd/platform/os/secret_file.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>

namespace clusterd {
namespace {

// CLUSTERD_EVENT_ID and so on. Not CLUSTERD_RESOURCE: by that the guard knows a resource's own processes, and it would end them with it.
std::vector<std::string> environment(host::Alert const& alert) {
    std::vector<std::string> all{"PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", "LANG=C.UTF-8", "HOME=/root"};
    for (auto const& [name, value] : alert.fields) {
        std::string upper = name;
        std::transform(upper.begin(), upper.end(), upper.begin(), [](unsigned char c) { return static_cast<char>(std::toupper(c)); });
        all.push_back("CLUSTERD_EVENT_" + upper + "=" + value);
    }
    return all;
}

// Not by way of the guard: what that starts counts as a resource's, and a standby on which anything of a resource runs would have to have an
// emergency stop proven before it takes over from a lost peer. That is just when alerts are sent.
std::string run_command(host::Alert const& alert) {
    auto const words = split_words(alert.command);
    if (!words || words->empty()) return "the alert's command is empty or not valid";
    auto const run = os::run_child({.argv = *words, .environment = environment(alert), .own_process_group = true}, {.timeout = alert.timeout, .max_output = 4096});
    if (!run) return fmt::format("{} can't be run: {}", words->front(), run.error());
    std::string const line = run->output.empty() ? "" : ": " + one_line(run->output, 200);
    if (run->end == os::RunEnd::timed_out) return fmt::format("{} did not finish within {} and was killed{}", words->front(), format_duration(alert.timeout), line);
    if (run->status.signal != 0) return fmt::format("{} was killed by signal {}{}", words->front(), run->status.signal, line);
    if (run->status.code != 0) return fmt::format("{} exited with status {}{}", words->front(), run->status.code, line);
    return {};
}

std::string json_of(host::Alert const& alert) {
    JsonObject json;
    for (auto const& [name, value] : alert.fields) json.add(name, value);
    return json.text();
}

std::size_t take(char* data, std::size_t size, std::size_t n, void* answer) {
    auto& text = *static_cast<std::string*>(answer);
    if (text.size() < 1000) text.append(data, size * n);
    return size * n;
}

// Unlike a health check it may go through a proxy (https_proxy in the daemon's environment): that is how the outside is often reached.
std::string post(host::Alert const& alert) {
    if (auto const loaded = load_curl(); !loaded) return loaded.error();
    std::string url = alert.webhook;
    if (!alert.webhook_file.empty()) {
        auto const lines = read_secret_lines(alert.webhook_file);
        if (!lines) return lines.error();
        if (lines->empty()) return alert.webhook_file + " is empty; the file's first line must be the webhook's URL";
        url = lines->front();
    }
    List headers;
    append(headers, "Content-Type: application/json");
    append(headers, "Expect:");
    if (!alert.header_file.empty()) {
        auto const lines = read_secret_lines(alert.header_file);
        if (!lines) return lines.error();
        for (auto const& line : *lines) append(headers, line);
    }
    Easy const easy(curl().easy_init());
    if (!easy) return "cannot initialize libcurl, probably because memory is short";
    std::string const body = json_of(alert);
    std::string answer;
    char error[CURL_ERROR_SIZE] = "";
    set_up_request(easy.get(), url, error);
    curl().easy_setopt(easy.get(), CURLOPT_TIMEOUT_MS, static_cast<long>(to_ms(alert.timeout)));
    curl().easy_setopt(easy.get(), CURLOPT_USERAGENT, "clusterd");
    curl().easy_setopt(easy.get(), CURLOPT_HTTPHEADER, headers.get());
    curl().easy_setopt(easy.get(), CURLOPT_POSTFIELDSIZE_LARGE, static_cast<curl_off_t>(body.size()));
    curl().easy_setopt(easy.get(), CURLOPT_POSTFIELDS, body.c_str());
    curl().easy_setopt(easy.get(), CURLOPT_WRITEFUNCTION, take);
    curl().easy_setopt(easy.get(), CURLOPT_WRITEDATA, &answer);
    CURLcode const code = curl().easy_perform(easy.get());
    if (code != CURLE_OK) return one_line(*error ? error : curl().easy_strerror(code));
    long status = 0;
    curl().easy_getinfo(easy.get(), CURLINFO_RESPONSE_CODE, &status);
    if (status < 200 || status > 299) return fmt::format("the server responded with HTTP status {}{}", status, answer.empty() ? "" : ": " + one_line(answer, 200));
    return {};
}

}  // namespace

std::string send_alert(host::Alert const& alert) {
    return alert.command.empty() ? post(alert) : run_command(alert);
}

}  // namespace clusterd
