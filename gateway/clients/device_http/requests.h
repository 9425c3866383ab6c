// What a device's HTTP request asks for, and what it is answered (docs/device-http.md). Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include <tl/expected.hpp>

#include "core/io/http_message.h"
#include "gateway/clients/mqtt/connect.h"

namespace causeway::device_http {

inline constexpr std::size_t kBatchMax = 1'000;

struct Refusal {
    int status = 400;
    std::string why;
};

struct Login {
    std::string client_id;  // empty: the hub assigns one
    std::optional<std::string> user_name;
    std::optional<std::string> password;
};

// Its texts are valid for MQTT.
struct Message {
    std::string topic{};
    std::string payload{};
    std::string content_type{};  // empty: it has none
    std::optional<std::uint32_t> expiry_s{};
    bool retain = false;
};

struct Messages {
    std::vector<Message> all;  // at least one
    bool batch = false;
};

// `authorization`: that header; empty: there is none.
tl::expected<Login, Refusal> login_of(std::string_view authorization);
// Effect: the body is moved out.
tl::expected<Messages, Refusal> messages_of(io::HttpRequest& request);

io::HttpResponse response_to(const Refusal& refusal);
// Precondition: it refuses. `has_login`: the request had an Authorization header.
io::HttpResponse response_to(const mqtt::Connack& connack, bool has_login);
// `codes`: of the PUBACKs for a request's messages.
io::HttpResponse response_to(std::span<const mqtt::ReasonCode> codes, bool batch);

}  // namespace causeway::device_http
