#include "gateway/program/cli/setup/retained_copy.h"

#include <algorithm>
#include <array>
#include <atomic>
#include <chrono>
#include <iostream>
#include <map>
#include <set>
#include <thread>
#include <utility>

#include <absl/strings/numbers.h>
#include <nlohmann/json.hpp>

#include "certs/context.h"
#include "core/base/digits.h"
#include "core/base/one_line.h"
#include "core/crypto/crypto.h"
#include "core/message/own_topic.h"
#include "core/message/topic.h"
#include "gateway/admin/api/documents/secrets.h"
#include "gateway/program/cli/setup/source_broker.h"
#include "gateway/program/cli/shared/api_json.h"
#include "gateway/program/cli/shared/display.h"
#include "gateway/program/cli/shared/password.h"

namespace causeway::root {
namespace {

constexpr std::size_t kRetainedTopicsMax = 10'000'000;
constexpr std::size_t kRetainedBatchMax = 256;
constexpr std::size_t kRetainedBatchBytesMax = 4U << 20U;
constexpr std::size_t kRetainedWriters = 16;
constexpr int kRetainedListingsMax = 8;
constexpr int kRetainedTriesMax = 20;

std::string without_percent_escapes(std::string_view text) {
    std::string plain;
    while (!text.empty()) {
        const auto byte =
            text.size() >= 3 && text[0] == '%' ? from_hex(text.substr(1, 2)) : std::nullopt;
        plain += byte.value_or(std::string(1, text[0]));
        text.remove_prefix(byte ? 3 : 1);
    }
    return plain;
}

// True: with TLS.
Result<bool> read_broker_url(std::string url, SourceLogin& login) {
    const std::size_t mark = url.find("://");
    const std::string scheme = mark == std::string::npos ? "mqtt" : url.substr(0, mark);
    url.erase(0, mark == std::string::npos ? 0 : mark + 3);
    if (const std::size_t at = url.rfind('@'); at != std::string::npos) {
        const std::size_t colon = std::min(url.find(':'), at);
        login.user_name = without_percent_escapes(url.substr(0, colon));
        if (colon < at) {
            login.password = without_percent_escapes(url.substr(colon + 1, at - colon - 1));
        }
        url.erase(0, at + 1);
    }
    url.resize(url.size() - (url.ends_with('/') ? 1 : 0));
    const bool tls = scheme == "mqtts" || scheme == "ssl" || scheme == "tls";
    const std::size_t colon = url.ends_with(']') ? std::string::npos : url.rfind(':');
    std::string host = url.substr(0, colon);
    std::uint32_t port = tls ? 8883 : 1883;
    const bool has_port =
        colon == std::string::npos || absl::SimpleAtoi(url.substr(colon + 1), &port);
    if (!has_port || port == 0 || port > UINT16_MAX || host.empty() ||
        host.find('/') != std::string::npos || !(tls || scheme == "mqtt" || scheme == "tcp")) {
        return fail("--from must be mqtt://HOST[:PORT], or mqtts://HOST[:PORT] for TLS");
    }
    std::erase_if(host, [](char c) { return c == '[' || c == ']'; });
    login.address.host = std::move(host);
    login.address.port = static_cast<std::uint16_t>(port);
    return tls;
}

Result<SourceLogin> source_login_of(const RetainedCopyOptions& options) {
    SourceLogin login;
    const auto tls = read_broker_url(options.from, login);
    if (!tls) {
        return tl::unexpected(tls.error());
    }
    if (*tls) {
        auto context = certs::make_client_context({.ca = options.ca,
                                                   .certificate = options.certificate,
                                                   .private_key = options.private_key});
        if (!context) {
            return tl::unexpected(context.error());
        }
        login.address.tls = std::move(*context);
    } else if (!options.ca.empty() || !options.certificate.empty()) {
        return fail("--ca and --cert are for TLS: write mqtts:// in --from");
    }
    if (!options.user_name.empty()) {
        login.user_name = options.user_name;
    }
    if (!options.password_file.empty()) {
        login.password = read_password(options.password_file, "the broker's user");
        if (!login.password) {
            return fail("Nothing was copied.");
        }
    }
    login.client_id = options.client_id.empty() ? "causeway" + to_hex(crypto::random_bytes(6))
                                                : options.client_id;
    return login;
}

// The body of POST /v1/publish. What has its default is left out.
std::string publish_request_of(const mqtt::Publish& message) {
    nlohmann::json body{{"topic", message.topic},
                        {"payload", to_base64(message.payload)},
                        {"encoding", "base64"},
                        {"retain", true},
                        {"qos", message.qos}};
    if (const auto expiry_s = message.properties.message_expiry_interval_s) {
        body["expiry_s"] = std::max(*expiry_s, 1U);
    }
    const mqtt::ForwardProperties& forward = message.properties.forward;
    if (forward.payload_is_utf8) {
        body["payload_is_utf8"] = *forward.payload_is_utf8;
    }
    if (forward.content_type) {
        body["content_type"] = *forward.content_type;
    }
    if (forward.response_topic) {
        body["response_topic"] = *forward.response_topic;
    }
    if (forward.correlation_data) {
        body["correlation_data"] = to_base64(*forward.correlation_data);
    }
    for (const auto& [name, value] : forward.user_properties) {
        body["user_properties"].push_back(nlohmann::json::array({name, value}));
    }
    return body.dump();
}

class RetainedCopy {
public:
    explicit RetainedCopy(const RetainedCopyOptions& options)
        : options_(options), quiet_ms_(options.quiet_s * 1000) {}

    Result<int> run(const SourceLogin& login) {
        if (auto connected = broker_.connect(login); !connected) {
            return broker_fault(connected.error());
        }
        // Before the broker is made to send everything.
        if (!good(writers_[0].request("GET", options_.api + "/v1/cluster"))) {
            return fail("Nothing was copied. Start the hub, or name its HTTP API with --api.");
        }
        if (!broker_.speaks_version_5()) {
            std::cerr << "The broker speaks only MQTT 3.1.1, so messages have no properties.\n";
        }
        const std::vector<std::string> all{"#"};
        for (const std::string& filter : options_.filters.empty() ? all : options_.filters) {
            if (auto listed = list_topics(filter); !listed) {
                return tl::unexpected(listed.error());
            }
        }
        const auto copied = copy_topics();
        if (copied && options_.filters.empty()) {
            compare_with_own_count();
        }
        broker_.disconnect();
        std::cout << "Copied " << copied_ << " of "
                  << display::counted(sizes_.size(), "retained message") << ".";
        if (kept_ != 0) {
            std::cout << " The hub already had " << kept_ << ".";
        }
        if (gone_ != 0) {
            std::cout << " The broker no longer had " << gone_ << ".";
        }
        if (sizes_.empty()) {
            std::cout << " If the broker has some, give a --user who may read them.";
        }
        std::cout << "\n";
        return copied.map([this] { return is_incomplete_ ? 1 : 0; });
    }

private:
    using Sizes = std::map<std::string, std::size_t>;  // of the payloads, by topic

    struct Message {
        std::string topic;
        std::string request;
        HttpAnswer answer{};
        bool is_kept = false;
    };

    static tl::unexpected<Error> broker_fault(const Error& error) {
        return fail("The broker of --from: " + error.message + ".");
    }

    void doubt(const std::string& text) {
        is_incomplete_ = true;
        std::cerr << one_line(text) << "\n";
    }

    Result<> list_topics(const std::string& filter) {
        std::size_t before = 0;
        bool dropped = false;
        const auto note = [this](const mqtt::Publish& message) {
            if (!is_own_topic(message.topic) && sizes_.size() < kRetainedTopicsMax) {
                sizes_[std::string(message.topic)] = message.payload.size();
            }
            return false;
        };
        const std::size_t at_first = sizes_.size();
        for (int listing = 0; listing < kRetainedListingsMax; ++listing) {
            before = sizes_.size();
            const auto answer = broker_.ask({std::span(&filter, 1), 0, quiet_ms_, note});
            if (!answer) {
                return broker_fault(answer.error());
            }
            if (answer->refused) {
                return fail(
                    "The broker refuses a subscription to " + filter +
                    ". Use a user that may have it, or name narrower filters with --topic.");
            }
            dropped = answer->dropped;
            if (sizes_.size() == before && !dropped) {
                break;
            }
        }
        if (dropped || sizes_.size() != before || sizes_.size() == kRetainedTopicsMax) {
            doubt("Topics of " + filter +
                  " may be missing: the broker drops some, or new ones keep coming. Run this near "
                  "the broker, name parts with --topic, or give mosquitto max_queued_messages 0.");
        } else if (sizes_.size() == at_first) {
            std::cerr << "The broker sent nothing new for " << filter
                      << ". If it has such retained messages, this user may not read them.\n";
        }
        return {};
    }

    std::vector<std::string> take_batch(Sizes::const_iterator& next) const {
        std::vector<std::string> topics;
        std::size_t filter_bytes = 0;
        std::size_t payload_bytes = 0;
        for (; next != sizes_.end() && topics.size() < batch_max_; ++next) {
            filter_bytes += next->first.size() + 3;
            payload_bytes += next->second;
            if (!topics.empty() && (filter_bytes > broker_.filter_bytes_max() ||
                                    payload_bytes > kRetainedBatchBytesMax)) {
                break;
            }
            topics.push_back(next->first);
        }
        return topics;
    }

    // It asks again for those that have not come, until none of them comes.
    Result<std::vector<Message>> fetch_batch(std::vector<std::string> topics) {
        std::set<std::string, std::less<>> missing(topics.begin(), topics.end());
        std::vector<Message> messages;
        const auto keep = [&](const mqtt::Publish& message) {
            if (const auto asked = missing.find(message.topic); asked != missing.end()) {
                messages.push_back({*asked, publish_request_of(message)});
                missing.erase(asked);
            }
            return missing.empty();
        };
        while (!missing.empty()) {
            const std::size_t before = messages.size();
            const auto answer = broker_.ask({topics, 2, quiet_ms_, keep});
            if (!answer) {
                return broker_fault(answer.error());
            }
            if (messages.size() == before && answer->refused) {
                doubt("The broker refuses a subscription to " + topics.front() +
                      ". Use a user that may have it at QoS 2.");
                break;
            }
            if (messages.size() == before) {
                gone_ += missing.size();
                break;
            }
            if (before != 0) {  // The broker's queue has held these back at the first try.
                batch_max_ = std::min(batch_max_, before);
            }
            topics.assign(missing.begin(), missing.end());
        }
        return messages;
    }

    Result<> copy_topics() {
        for (auto next = sizes_.cbegin(); next != sizes_.cend();) {
            auto messages = fetch_batch(take_batch(next));
            if (!messages) {
                return tl::unexpected(messages.error());
            }
            if (auto written = write_all(*messages); !written) {
                return written;
            }
        }
        return {};
    }

    void write_one(HttpClient& client, Message& message) const {
        for (int tries = 1;; ++tries) {
            if (options_.only_missing) {
                message.answer = client.request(
                    "GET", options_.api + "/v1/retained/" + escape_url(message.topic));
                message.is_kept = message.answer.status == 200;
            }
            if (!options_.only_missing || message.answer.status == 404) {
                message.answer =
                    client.request("POST", options_.api + "/v1/publish", message.request);
            }
            if (message.answer.status != 503 || tries == kRetainedTriesMax) {
                return;
            }
            std::this_thread::sleep_for(std::chrono::milliseconds(500));
        }
    }

    // Requests that wait side by side share an fsync of the hub.
    Result<> write_all(std::vector<Message>& messages) {
        std::atomic<std::size_t> next = 0;
        std::vector<std::thread> threads;
        threads.reserve(writers_.size());
        for (HttpClient& client : writers_) {
            threads.emplace_back([&, own = &client] {
                for (std::size_t index = next++; index < messages.size(); index = next++) {
                    write_one(*own, messages[index]);
                }
            });
        }
        for (std::thread& thread : threads) {
            thread.join();
        }
        const HttpAnswer* failure = nullptr;
        for (const Message& message : messages) {
            if (message.answer.status == 200) {
                ++(message.is_kept ? kept_ : copied_);
            } else if (message.answer.status == 413) {
                doubt(message.topic + " is not copied: it is larger than limits.packet_bytes_max.");
            } else {
                failure = &message.answer;
            }
        }
        if (failure != nullptr && !good(*failure)) {
            return fail("The hub takes no more. Fix that, and run the same command again.");
        }
        return {};
    }

    // mosquitto says how many it has, with those below $SYS. Other brokers may refuse the question.
    void compare_with_own_count() {
        std::set<std::string> own;
        std::size_t said = 0;
        const auto note = [&](const mqtt::Publish& message) {
            own.emplace(message.topic);
            if (message.topic == "$SYS/broker/retained messages/count" &&
                !absl::SimpleAtoi(std::string(message.payload), &said)) {
                said = 0;
            }
            return false;
        };
        const auto answer = broker_.ask({std::array{std::string("$SYS/#")}, 0, quiet_ms_, note});
        if (answer && said > own.size() + sizes_.size()) {
            doubt("The broker counts " + std::to_string(said - own.size() - sizes_.size()) +
                  " more than it sent. Either this user may not read them, their topics begin with "
                  "\"$\" and need --topic, or they have just expired or been cleared.");
        }
    }

    const RetainedCopyOptions& options_;
    std::uint32_t quiet_ms_;
    SourceBroker broker_;
    std::array<HttpClient, kRetainedWriters> writers_;
    Sizes sizes_;
    std::size_t batch_max_ = kRetainedBatchMax;
    std::size_t copied_ = 0;
    std::size_t kept_ = 0;
    std::size_t gone_ = 0;
    bool is_incomplete_ = false;
};

}  // namespace

int copy_retained(const RetainedCopyOptions& options) {
    for (const std::string& filter : options.filters) {
        if (!valid_topic_filter(filter) || is_shared_filter(filter)) {
            return print_error("--topic " + one_line(filter) +
                               " is no filter such as plant/+/state");
        }
    }
    const auto exit_code = source_login_of(options).and_then(
        [&](const SourceLogin& login) { return RetainedCopy(options).run(login); });
    if (!exit_code) {
        std::cerr << one_line(exit_code.error().message) << "\n";
    }
    return exit_code.value_or(2);
}

}  // namespace causeway::root
