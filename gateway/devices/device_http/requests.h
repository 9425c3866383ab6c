// What a device's HTTP request asks for, and what it is answered (docs/devices/device-http.md).
// Pure.
#pragma once

#include <cstddef>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include <tl/expected.hpp>

#include "core/io/http_message.h"
#include "gateway/devices/translation/forms.h"

namespace causeway::device_http {

inline constexpr std::size_t kBatchMax = 1'000;

using translation::Login;
using translation::Message;
using translation::Refusal;

struct Messages {
    std::vector<Message> all;  // at least one
    bool batch = false;
};

// `authorization`: that header; empty: there is none.
tl::expected<Login, Refusal> login_of(std::string_view authorization);
// Whether these first bytes of a connection may be those of a request for a file. No MQTT packet
// that a client may send first begins like one.
[[nodiscard]] bool begins_file_request(std::string_view bytes);
// Returns nullopt if the request is no GET or HEAD of a file.
[[nodiscard]] std::optional<translation::FileRequest> file_request_of(
    const io::HttpRequest& request);
// Effect: the body is moved out.
tl::expected<Messages, Refusal> messages_of(io::HttpRequest& request);

io::HttpResponse response_to(const Refusal& refusal);
// Precondition: the CONNACK refuses. `has_login`: the request had an Authorization header.
io::HttpResponse response_to(const mqtt::Connack& connack, bool has_login);
// `fates`: the outcomes of a request's messages. `only_reads`: that flag of its only message.
io::HttpResponse response_to(std::span<const translation::Fate> fates, bool batch, bool only_reads);

// `encoding` is the value of a Content-Encoding header.
[[nodiscard]] bool is_gzip(std::string_view encoding);
// Effect: a body that is packed with gzip is unpacked.
tl::expected<void, Refusal> unpack(io::HttpRequest& request, std::size_t bytes_max);

}  // namespace causeway::device_http
