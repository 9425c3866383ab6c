#include "core/curl/url.h"

#include <curl/curl.h>

#include <ctime>
#include <memory>

#include "core/base/digits.h"

namespace causeway::curl {
namespace {

std::string part_of(CURLU* url, CURLUPart part) {
    char* text = nullptr;
    if (curl_url_get(url, part, &text, 0) != CURLUE_OK) {
        return {};
    }
    const std::unique_ptr<char, void (*)(void*)> owned(text, curl_free);
    return text;
}

std::string shown_path(std::string_view path) {
    std::string shown;
    while (!path.empty()) {
        path.remove_prefix(1);  // the slash
        const std::string_view segment = path.substr(0, path.find('/'));
        shown.append("/").append(segment.size() < kKeyBytesMin ? segment : kHidden);
        path.remove_prefix(segment.size());
    }
    return shown;
}

}  // namespace

std::optional<Url> parse_url(const std::string& text) {
    const std::unique_ptr<CURLU, void (*)(CURLU*)> parsed(curl_url(), curl_url_cleanup);
    if (parsed == nullptr || text.find("://") == std::string::npos ||
        curl_url_set(parsed.get(), CURLUPART_URL, text.c_str(), 0) != CURLUE_OK) {
        return std::nullopt;
    }
    Url url;
    url.scheme = part_of(parsed.get(), CURLUPART_SCHEME);
    url.host = part_of(parsed.get(), CURLUPART_HOST);
    url.port = part_of(parsed.get(), CURLUPART_PORT);
    url.path = part_of(parsed.get(), CURLUPART_PATH);
    url.has_query = text.find('?') != std::string::npos;
    url.has_fragment = text.find('#') != std::string::npos;
    if ((url.scheme != "http" && url.scheme != "https") || url.host.empty()) {
        return std::nullopt;
    }
    return url;
}

std::string shown_url(const std::string& text, bool path_hidden) {
    const auto url = parse_url(text);
    if (!url) {
        return {};
    }
    std::string shown = url->scheme + "://" + url->host;
    if (!url->port.empty()) {
        shown.append(":").append(url->port);
    }
    if (path_hidden) {
        return url->path == "/" ? shown + "/" : shown.append("/").append(kHidden);
    }
    return shown + shown_path(url->path);
}

std::string escape(std::string_view text) {
    std::string escaped;
    append_percent_encoded(text, escaped);
    return escaped;
}

std::optional<std::uint64_t> parse_date(const std::string& text) {
    const std::time_t date = curl_getdate(text.c_str(), nullptr);
    return date < 0 ? std::nullopt : std::optional(static_cast<std::uint64_t>(date));
}

}  // namespace causeway::curl
