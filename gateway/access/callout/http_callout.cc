#include "gateway/access/callout/http_callout.h"

#include <algorithm>
#include <utility>

#include <absl/container/flat_hash_map.h>
#include <nlohmann/json.hpp>

#include "core/base/encoding.h"
#include "core/crypto/crypto.h"
#include "core/curl/client.h"
#include "core/curl/url.h"
#include "core/io/address.h"
#include "core/message/usage.h"
#include "gateway/access/auth/device.h"

namespace causeway::callout {
namespace {

using auth::CalloutAnswer;
using auth::CalloutQuestion;
using Json = nlohmann::json;

constexpr std::size_t kAnswerBytesMax = std::size_t{16} * 1024;

curl::Options client_options(const HttpCalloutOptions& options) {
    curl::Options made;
    made.ca_file = options.ca_file;
    made.timeout_ms = options.timeout_ms;
    made.reply_bytes_max = kAnswerBytesMax;
    made.reply_bytes_kept = kAnswerBytesMax;
    return made;
}

// Anything but a clear yes or no is none.
CalloutAnswer read_answer(const std::string& body) {
    CalloutAnswer answer;
    const Json json = Json::parse(body, nullptr, false);
    if (!json.is_object() || !json.contains("result") || !json["result"].is_string()) {
        return answer;
    }
    const auto& result = json["result"].get_ref<const std::string&>();
    if (result == "deny" || result == "ignore") {
        answer.result = CalloutAnswer::Result::kDeny;
    } else if (result == "allow" && !json.contains("device")) {
        answer.result = CalloutAnswer::Result::kAllow;
    } else if (result == "allow" && json["device"].is_string() &&
               auth::parse_device_key(json["device"].get_ref<const std::string&>())) {
        answer.result = CalloutAnswer::Result::kAllow;
        answer.device_key = json["device"].get<std::string>();
    }
    if (answer.result == CalloutAnswer::Result::kAllow &&
        (json.contains("acl") || json.contains("client_attrs") || json.contains("expire_at"))) {
        answer.json = body;
    }
    return answer;
}

// As in EMQX, 204 allows, and no other status than 200 does. A denial is told from an outage, since
// only it counts towards a lockout.
CalloutAnswer answer_in(const curl::Reply& reply) {
    CalloutAnswer answer;
    if (reply.fault != curl::Fault::kNone) {
        return answer;
    }
    if (reply.status == 200) {
        answer = read_answer(reply.body);
    } else if (reply.status == 204) {
        answer.result = CalloutAnswer::Result::kAllow;
    } else if (reply.status == 401 || reply.status == 403 ||
               (reply.status / 100 == 4 &&
                read_answer(reply.body).result == CalloutAnswer::Result::kDeny)) {
        answer.result = CalloutAnswer::Result::kDeny;
    }
    answer.status = reply.status;
    return answer;
}

// Why it is none. Not what it says: that may be what was asked.
std::string fault_of(const curl::Reply& reply) {
    if (reply.status == 0) {
        return reply.error;
    }
    if (reply.status >= 300 && reply.status <= 399) {
        return "HTTP " + std::to_string(reply.status) +
               "; redirects are not followed: it must be the new address, " +
               curl::shown_url(reply.location);
    }
    if (reply.status != 200) {
        return "HTTP " + std::to_string(reply.status) + ", and an answer has 200";
    }
    return reply.fault != curl::Fault::kNone
               ? reply.error
               : R"(an answer is {"result": "allow"}, perhaps with "device": "PRODUCT/NAME", or {"result": "deny"})";
}

class HttpCallout final : public auth::Callout {
public:
    HttpCallout(io::Loop& loop, HttpCalloutOptions options)
        : loop_(loop),
          options_(std::move(options)),
          key_(crypto::random_bytes(32)),
          client_(loop, client_options(options_), options_.requests_max + options_.requests_max / kReserveParts + 1) {}

    std::optional<CalloutAnswer> cached(const CalloutQuestion& question) override {
        const std::string key = key_of(question);
        for (Generation* const generation : {&young_, &old_}) {
            const auto found = generation->find(key);
            if (found != generation->end() && found->second.until > loop_.now_ms()) {
                return found->second.answer;
            }
        }
        return std::nullopt;
    }

    void ask(CalloutQuestion question, Answered answered) override {
        auto request = std::make_shared<Request>();
        request->key = key_of(question);
        request->body = body_for(options_.request, question);
        curl::Call call{url_for(options_.url, question), options_.request.get ? "GET" : "POST",
                        options_.request.headers};
        if (!options_.request.get) {
            call.headers.emplace_back("Content-Type", "application/json");
        }
        request->answered = std::move(answered);
        request->user_name = std::move(question.user_name);
        request->host = io::responsible_for(question.host);
        if (has_room_for(*request) && client_.start(call, request->body,
                           [this, request](const curl::Reply& reply) { ended(*request, reply); })) {
            ++under_way_;
            ++of_user_[request->user_name];
            ++of_host_[request->host];
        } else {
            tell("more than auth.http_requests_max questions at once");
            loop_.post(
                [given = std::move(request->answered)]() mutable { given(CalloutAnswer{}); });
        }
    }

private:
    struct Request {
        std::string key;
        std::string body;
        Answered answered;
        std::string user_name;
        std::string host;
    };
    struct Kept {
        CalloutAnswer answer;
        MonoMs until = 0;
    };
    using Generation = absl::flat_hash_map<std::string, Kept>;

    using Counts = absl::flat_hash_map<std::string, std::uint64_t>;

    // Nothing is proven yet, so a request answers for those of its user name and of its address.
    // Many clients may share an address, so a name that has half of the limit answers for itself.
    [[nodiscard]] bool has_room_for(const Request& request) const {
        const std::uint64_t limit = options_.requests_max;
        if (under_way_ < limit) {
            return true;
        }
        std::uint64_t heavy = 0;
        for (const auto& [name, count] : of_user_) {
            heavy = !name.empty() && count * 2 >= limit ? count : heavy;
        }
        const std::uint64_t of_user = request.user_name.empty() ? 0 : count_of(of_user_, request.user_name);
        const std::uint64_t of_host = count_of(of_host_, request.host);
        return fair_capacity({under_way_, limit},
                             std::max(of_user, of_host - std::min(of_host, heavy))) != 0;
    }

    static std::uint64_t count_of(const Counts& counts, const std::string& key) {
        const auto found = counts.find(key);
        return found == counts.end() ? 0 : found->second;
    }

    static void count_down(Counts& counts, const std::string& key) {
        if (const auto found = counts.find(key); --found->second == 0) {
            counts.erase(found);
        }
    }

    // What was asked, without keeping a password.
    [[nodiscard]] std::string key_of(const CalloutQuestion& question) const {
        std::string all;
        ByteWriter writer(all);
        for (const std::string* field :
             {&question.client_id, &question.user_name, &question.password, &question.host,
              &question.certificate_name}) {
            writer.string(*field);
        }
        return crypto::hmac(crypto::Digest::kSha256, key_, all);
    }

    void ended(Request& request, const curl::Reply& reply) {
        --under_way_;
        count_down(of_user_, request.user_name);
        count_down(of_host_, request.host);
        const CalloutAnswer answer = answer_in(reply);
        if (answer.result == CalloutAnswer::Result::kUnavailable) {
            tell(fault_of(reply));
        } else {
            if (options_.log != nullptr) {
                options_.log->answered();
            }
            if (options_.cache_s != 0) {
                keep(request.key, answer);
            }
        }
        request.answered(answer);
    }

    void tell(const std::string& why) {
        if (options_.log != nullptr) {
            options_.log->failed(curl::shown_url(options_.url) + ": " + why, loop_.now_ms());
        }
    }

    void keep(const std::string& key, const CalloutAnswer& answer) {
        if (young_.size() >= options_.cached_max / 2) {
            old_ = std::exchange(young_, {});
        }
        young_[key] = Kept{answer, loop_.now_ms() + std::uint64_t{options_.cache_s} * 1000};
    }

    io::Loop& loop_;
    HttpCalloutOptions options_;
    std::string key_;
    // Two halves: when the younger is full, the older is forgotten and the younger takes its place.
    Generation young_;
    Generation old_;
    std::uint64_t under_way_ = 0;
    Counts of_user_;
    Counts of_host_;
    curl::Client client_;
};

}  // namespace

std::unique_ptr<auth::Callout> make_http_callout(io::Loop& loop, HttpCalloutOptions options) {
    return std::make_unique<HttpCallout>(loop, std::move(options));
}

}  // namespace causeway::callout
