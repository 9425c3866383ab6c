#include "gateway/queues/push/request.h"

#include <algorithm>
#include <utility>

#include <nlohmann/json.hpp>

#include "core/base/digits.h"
#include "core/base/one_line.h"
#include "core/crypto/crypto.h"
#include "core/curl/url.h"
#include "core/io/http_message.h"
#include "core/message/body.h"
#include "core/trace/context.h"
#include "gateway/queues/client/message_parts.h"

namespace causeway::push {
namespace {

// Of what senders chose, together. Many servers refuse a head of more than 8 KiB.
constexpr std::size_t kSendersHeaderBytesMax = 4U << 10;

void join(std::string_view between, std::string_view item, std::string& list) {
    list.append(list.empty() ? "" : between).append(item);
}

// What is cut here is still too long for a header.
std::string escaped(std::string_view text) {
    return text.empty() ? std::string() : curl::escape(text.substr(0, kSendersHeaderBytesMax + 1));
}

void add_senders_headers(const mq::Message& message, curl::Call& call) {
    std::size_t left = kSendersHeaderBytesMax;
    std::string omitted;
    const auto add = [&](const char* name, std::string value) {
        if (value.size() > left) {
            join(",", name, omitted);
        } else if (!value.empty()) {
            left -= value.size();
            call.headers.emplace_back(name, std::move(value));
        }
    };
    std::string tags;
    for (ByteReader in(message.tags); !in.at_end() && !in.failed();) {
        join(",", escaped(in.string()), tags);
    }
    std::string attributes;
    mq::Attribute one;
    for (ByteReader in(message.attributes); mq::next_attribute(in, one);) {
        if (!one.name.starts_with("AWS.")) {  // those are only for SQS's protocol
            join("&", escaped(one.name).append("=").append(escaped(one.value)), attributes);
        }
    }
    add("Causeway-Key", escaped(message.key));
    add("Causeway-Topic", escaped(message.topic));
    add("Causeway-Client-Id", escaped(message.client_id));
    add("Causeway-Tags", std::move(tags));
    add("Causeway-Attributes", std::move(attributes));
    if (!omitted.empty()) {
        call.headers.emplace_back("Causeway-Omitted", std::move(omitted));
    }
}

Request addressed(const Addressee& to, std::string id, const char* type, std::string body) {
    const queues::Endpoint& endpoint = to.endpoint;
    curl::Call call{endpoint.url, "POST", {}, endpoint.timeout_s * 1000};
    // By this header the hub's own API knows that the request has none of loopback's rights.
    call.headers.emplace_back("Causeway-Delivery", std::move(id));
    call.headers.emplace_back("Causeway-Queue", to.queue);
    call.headers.insert(call.headers.end(), endpoint.headers.begin(), endpoint.headers.end());
    if (std::none_of(call.headers.begin(), call.headers.end(), [](const auto& header) {
            return io::equals_ignoring_case(header.first, "Content-Type");
        })) {
        call.headers.emplace_back("Content-Type", type);
    }
    if (!endpoint.secret.empty()) {
        const std::string time = std::to_string(to.now_s);
        const std::string mac =
            crypto::hmac(crypto::Digest::kSha256, endpoint.secret, time + "." + body);
        call.headers.emplace_back("Causeway-Signature", "t=" + time + ",sha256=" + to_hex(mac));
    }
    return {std::move(call), std::move(body)};
}

// A queue's name needs no escapes.
std::string envelope(std::string_view queue, std::string_view key) {
    return std::string(R"({"queue":")").append(queue).append("\",\"").append(key).append("\":");
}

}  // namespace

Request delivery(const Addressee& to, GroupId set, mq::Held held) {
    const std::string id = hex_of(held.message.uid);
    if (to.endpoint.format == "json") {
        held.lease = 0;  // the receipt stays with the hub
        std::string body = envelope(to.queue, "message");
        to.json.message(set, held, body);
        Request request = addressed(to, id, "application/json", std::move(body) + "}");
        trace::add_onward_headers(held.message.body, request.call.headers);
        return request;
    }
    Request request = addressed(to, id, "application/octet-stream",
                                std::string(parse_body(held.message.body).payload));
    request.call.headers.emplace_back("Causeway-Receive-Count", std::to_string(held.receive_count));
    request.call.headers.emplace_back("Causeway-Sent-At-Ms", std::to_string(held.sent_at));
    add_senders_headers(held.message, request.call);
    trace::add_onward_headers(held.message.body, request.call.headers);
    return request;
}

Request check_back(const Addressee& to, const mq::Transaction& transaction) {
    std::string body = envelope(to.queue, "transaction");
    to.json.transaction(transaction, body);
    return addressed(to, escaped(transaction.id), "application/json", std::move(body) + "}");
}

std::string failure_of(const curl::Reply& reply) {
    if (reply.status == 0) {
        return first_words("no answer: " + reply.error, mq::kNoteBytesMax);
    }
    if (reply.status < 300) {
        return {};
    }
    return "HTTP " + std::to_string(reply.status) +
           (reply.status < 400 ? ", and redirects are not followed" : "");
}

bool is_outage(const curl::Reply& reply) {
    return reply.status == 0 || reply.status == 401 || reply.status == 429 ||
           (reply.status >= 502 && reply.status <= 504);
}

std::optional<mq::Decision> decision_of(const curl::Reply& reply) {
    if (reply.fault != curl::Fault::kNone || !failure_of(reply).empty()) {
        return std::nullopt;
    }
    const auto json = nlohmann::json::parse(reply.body, nullptr, false);
    const auto said = json.find("decision");
    for (const auto& [word, decision] : {std::pair("commit", mq::Decision::kCommitted),
                                         std::pair("rollback", mq::Decision::kRolledBack),
                                         std::pair("unknown", mq::Decision::kPrepared)}) {
        if (said != json.end() && *said == word) {
            return decision;
        }
    }
    return std::nullopt;
}

}  // namespace causeway::push
