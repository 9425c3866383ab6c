// The client's side of SCRAM-SHA-256 over MQTT 5.0, «RFC 5802», step by step.
#pragma once

#include <algorithm>
#include <string>
#include <string_view>
#include <variant>

#include "core/base/digits.h"
#include "core/crypto/crypto.h"
#include "gateway/access/auth/scram.h"
#include "gateway/devices/mqtt/decode.h"
#include "test/gateway/devices/server/client.h"

namespace causeway::net {

class ScramClient {
public:
    ScramClient(Client& on, std::string name, std::string secret)
        : on_(on),
          name_(std::move(name)),
          secret_(std::move(secret)),
          bare_("n=" + name_ + ",r=abcdefgh") {}

    // Effect: sends CONNECT, with a will if it has a topic, and takes the answer.
    void begin(std::string_view will_topic = {}) {
        const std::string properties = properties_of("n,," + bare_);
        const std::string nothing(1, '\0');
        const std::string will =
            will_topic.empty() ? "" : nothing + text(will_topic) + text("gone");
        on_.send(packet(0x10, text("MQTT") + (will.empty() ? "\5\2" : "\5\6") + nothing + nothing +
                                  static_cast<char>(properties.size()) + properties + text(name_) +
                                  will));
        take();
    }
    // The server asked for the proof.
    [[nodiscard]] bool asked() const { return !server_first_.empty(); }
    // Effect: sends it; returns CONNACK's code.
    int finish() {
        const auto field = [this](std::string_view name) {
            const std::size_t at = server_first_.find(name) + name.size();
            return server_first_.substr(at, server_first_.find(',', at) - at);
        };
        const std::string salted =
            crypto::pbkdf2(secret_, *from_base64(field(",s=")), auth::kScramIterations);
        std::string proof = crypto::hmac(crypto::Digest::kSha256, salted, "Client Key");
        const std::string final = "c=biws,r=" + field("r=");
        const std::string signature = crypto::hmac(crypto::Digest::kSha256, crypto::sha256(proof),
                                                   bare_ + "," + server_first_ + "," + final);
        std::transform(proof.begin(), proof.end(), signature.begin(), proof.begin(),
                       [](char a, char b) { return static_cast<char>(a ^ b); });
        const std::string properties = properties_of(final + ",p=" + to_base64(proof));
        on_.send(packet(
            0xF0, std::string(1, '\x18') + static_cast<char>(properties.size()) + properties));
        take();
        return code_;
    }

private:
    static std::string properties_of(const std::string& data) {
        return "\x15" + text(auth::kScramMethod) + "\x16" + text(data);
    }
    // All of them are shorter than 128 bytes.
    void take() {
        std::string bytes = on_.receive(2);
        bytes += bytes.size() < 2 ? "" : on_.receive(static_cast<std::size_t>(bytes[1]));
        mqtt::DecodeOptions options;
        options.version = mqtt::Version::k5;
        options.sender = mqtt::Sender::kServer;
        const auto result = mqtt::decode(bytes, options);
        const auto* decoded = std::get_if<mqtt::Decoded>(&result);
        if (decoded == nullptr) {
            return;
        }
        if (const auto* asks = std::get_if<mqtt::Auth>(&decoded->packet)) {
            server_first_ = asks->properties.authentication_data.value_or(std::string_view{});
        } else if (const auto* answer = std::get_if<mqtt::Connack>(&decoded->packet)) {
            code_ = static_cast<int>(answer->reason_code);
        }
    }

    Client& on_;
    std::string name_;
    std::string secret_;
    std::string bare_;
    std::string server_first_;
    int code_ = -1;
};

}  // namespace causeway::net
