// Where the requests of a sink go: its URL, method and headers with the secrets in, and how a
// request of a rule is put on them. Pure but for resolving. Internal to rules/sink.
#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/result.h"
#include "core/curl/client.h"
#include "core/io/http_message.h"
#include "rules/sink/http_request.h"

namespace causeway::rules {

struct HttpSinkOptions;

// Without regard to the case of ASCII letters: names of headers, schemes, hex digits.
[[nodiscard]] inline bool begins_no_case(std::string_view text, std::string_view with) {
    return io::equals_ignoring_case(text.substr(0, with.size()), with);
}

class HttpTarget {
public:
    // Errors: as of HttpSink::make().
    static Result<HttpTarget> make(const HttpSinkOptions& options);

    // The call for `request`: its path is put before the sink's query, its headers replace the
    // sink's of the same name, and a body without a Content-Type is said to be JSON. Errors: one
    // line: a path that does not begin with '/' or '?', that climbs ("..") or holds a control
    // character, blank or '#'; a header that cannot be set.
    [[nodiscard]] Result<curl::Call> call(const HttpRequestView& request) const;

private:
    [[nodiscard]] Result<std::string> url_with(std::string_view path) const;

    std::string base_;   // without the query
    std::string query_;  // without '?'
    std::string method_;
    std::vector<std::pair<std::string, std::string>> headers_;
};

}  // namespace causeway::rules
