// What a receiver may repeat of a request in its answer, and no log may show: many say "no such
// path /hook?key=…" or name the token they refuse. Pure. Used by HttpSink.
#pragma once

#include <string>
#include <vector>

#include "core/curl/client.h"

namespace causeway::rules {

struct HttpSinkOptions;

// The secrets of a request: headers that come from a file or the environment or whose names tell of
// secrets, and the URL's user, its query and what shown_url() hides of its path.
[[nodiscard]] std::vector<std::string> secrets_in(const curl::Call& call,
                                                  const HttpSinkOptions& options);

// The text with "…" in place of each of the secrets.
[[nodiscard]] std::string without_secrets(std::string text, std::vector<std::string> secrets);

}  // namespace causeway::rules
