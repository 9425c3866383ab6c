// What HTTP/1.1 asks of a request before anybody looks at what it wants. Pure. Used by HttpServer
// and WebSocket.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/io/http_message.h"

namespace causeway::io {

// Effect: brings the request into the one form that handlers know: its target begins with '/', its
// Host is that of the target if that names one, and a HEAD is a GET (whose answer goes without its
// body). Returns the answer to give instead where the request may not be taken; the connection is
// closed then:
//   400  no Host (but HTTP/1.0 needs none), two, or an invalid one; a target that is no path
//   415  a compressed body
//   501  a method or a transfer coding that nothing here knows
// Source: «RFC 9110» §7.2, §9.1, §15.5.16; «RFC 9112» §3.2, §6.1.
[[nodiscard]] std::optional<HttpResponse> objection_to(HttpRequest& request);

// Checks only the Host header, as objection_to() does. Returns the fault; empty if there is none.
[[nodiscard]] std::string_view objection_to_host(const HttpRequest& request);

// The value of a Date header, for seconds since 1970. «RFC 9110» §5.6.7.
[[nodiscard]] std::string http_date(std::int64_t at_s);

}  // namespace causeway::io
