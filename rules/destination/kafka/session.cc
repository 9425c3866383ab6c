#include "rules/destination/kafka/session.h"

#include <algorithm>

#include <absl/strings/str_join.h>

#include "core/base/check.h"
#include "core/base/concat.h"
#include "core/kafka/fields.h"
#include "rules/destination/destination.h"
#include "rules/destination/kafka/errors.h"

namespace causeway::rules {
namespace {

constexpr std::size_t kFrameLengthBytes = 4;
constexpr char kTlsAlert = 0x15;
constexpr std::string_view kSeeListener = "Check that this is a listener of Kafka's for clients.";

// The highest that both have in the classic encoding; negative: there is none from `lowest` on.
kafka::Version shared_version(const std::vector<kafka::Api>& offered, const kafka::Api& ours,
                              kafka::Version lowest) {
    const auto theirs = std::ranges::find(offered, ours.key, &kafka::Api::key);
    if (theirs == offered.end()) {
        return -1;
    }
    const kafka::Version version =
        std::min({theirs->max, ours.max, static_cast<kafka::Version>(ours.flexible - 1)});
    return version >= std::max(theirs->min, lowest) ? version : kafka::Version{-1};
}

}  // namespace

KafkaSession::KafkaSession(KafkaLogin login, std::string place, std::string nonce)
    : login_(std::move(login)),
      place_(std::move(place)),
      scram_(login_.mechanism.ends_with("256") ? ScramDigest::kSha256 : ScramDigest::kSha512,
             login_.user, std::move(nonce)) {
    send(kafka::ApiVersionsRequest{}, 0, Stage::kVersions);
}

template <typename Request>
void KafkaSession::send(const Request& request, kafka::Version version, Stage awaited) {
    correlation_id_ = (correlation_id_ + 1) & 0xFFFFFFF;
    kafka::Writer writer({version, false});
    writer(kafka::RequestHeader{Request::kApi.key, version, correlation_id_, login_.client_id},
           request);
    for (SharedBytes& piece : std::move(writer).finish()) {
        output_.push_back(std::move(piece));
    }
    asked_version_ = version;
    stage_ = awaited;
}

template <typename Response>
bool KafkaSession::decode(Response& response) {
    const std::string frame = std::exchange(input_, {});
    kafka::Reader reader(std::string_view{frame}.substr(kFrameLengthBytes),
                         {asked_version_, false});
    std::int32_t correlation_id = 0;
    reader(correlation_id, response);
    stage_ = Stage::kReady;
    if (!reader.ok() || correlation_id != correlation_id_) {
        end("protocol", "the answer cannot be read", kSeeListener);
    }
    return !fault_;
}

void KafkaSession::ask(const kafka::MetadataRequest& request) {
    CW_CHECK(ready());
    send(request, metadata_version_, Stage::kAsked);
}

void KafkaSession::ask(const kafka::ProduceRequest& request) {
    CW_CHECK(ready());
    send(request, produce_version_, Stage::kAsked);
}

bool KafkaSession::take(kafka::MetadataResponse& response) {
    return stage_ == Stage::kAnswered && decode(response);
}

bool KafkaSession::take(kafka::ProduceResponse& response) {
    return stage_ == Stage::kAnswered && decode(response);
}

void KafkaSession::end(std::string_view kind, std::string_view what, std::string_view remedy) {
    if (!fault_) {
        fault_ = to_retry(concat(kind, ": ", place_, ": ", what), std::string(remedy));
    }
    stage_ = Stage::kEnded;
}

void KafkaSession::receive(std::string_view bytes) {
    if (stage_ > Stage::kAsked) {
        return end("protocol", "it sends what was not asked for", kSeeListener);
    }
    input_ += bytes;
    if (input_.size() < kFrameLengthBytes) {
        return;
    }
    std::uint32_t size = 0;
    kafka::Reader(input_, {})(size);
    if (stage_ == Stage::kVersions && input_[0] == kTlsAlert) {
        return end("tls", "the listener expects TLS", "Give the sink the key 'tls'.");
    }
    if (size > kKafkaAnswerBytesMax || input_.size() > kFrameLengthBytes + size) {
        return end("protocol", "the answer is not Kafka's, or has more than 8 MiB", kSeeListener);
    }
    if (input_.size() < kFrameLengthBytes + size) {
        return;
    }
    if (stage_ == Stage::kAsked) {
        stage_ = Stage::kAnswered;
    } else if (stage_ == Stage::kVersions) {
        on_versions();
    } else if (stage_ == Stage::kHandshake) {
        on_handshake();
    } else {
        on_authentication();
    }
}

void KafkaSession::on_versions() {
    kafka::ApiVersionsResponse response;
    if (!decode(response)) {
        return;
    }
    // Version 3 brought the batches of format 2, and version 4 the choice not to create a topic.
    produce_version_ = shared_version(response.apis, kafka::ProduceRequest::kApi, 3);
    metadata_version_ = shared_version(response.apis, kafka::MetadataRequest::kApi, 4);
    authenticate_version_ = shared_version(response.apis, kafka::SaslAuthenticateRequest::kApi, 0);
    if (produce_version_ < 0 || metadata_version_ < 0) {
        end("protocol", "it lacks Produce 3 to 8, or Metadata 4 to 8", kSeeListener);
    } else if (!login_.mechanism.empty() && authenticate_version_ < 0) {
        end("login", "it takes no login by SASL", kSeeListener);
    } else if (!login_.mechanism.empty()) {
        send(kafka::SaslHandshakeRequest{login_.mechanism}, 1, Stage::kHandshake);
    }
}

void KafkaSession::on_handshake() {
    kafka::SaslHandshakeResponse response;
    if (!decode(response)) {
        return;
    }
    if (response.error != kafka::Error::kNone) {
        const std::string offered = absl::StrJoin(response.mechanisms, " ");
        const KafkaFault fault =
            kafka_fault(response.error, offered.empty() ? "" : "it offers " + offered);
        return end("login", fault.text, fault.remedy);
    }
    const bool plain = login_.mechanism == "PLAIN";
    send(kafka::SaslAuthenticateRequest{plain ? '\0' + login_.user + '\0' + login_.password
                                              : scram_.first_message()},
         authenticate_version_, plain ? Stage::kPlain : Stage::kChallenge);
}

void KafkaSession::on_authentication() {
    const Stage awaited = stage_;
    kafka::SaslAuthenticateResponse response;
    if (!decode(response)) {
        return;
    }
    lifetime_ms_ = std::max<std::int64_t>(response.lifetime_ms, 0);
    if (response.error != kafka::Error::kNone) {
        const KafkaFault fault = kafka_fault(response.error, response.message.value_or(""));
        end("login", fault.text, fault.remedy);
    } else if (awaited == Stage::kChallenge) {
        if (const auto message = scram_.final_message(response.bytes, login_.password)) {
            send(kafka::SaslAuthenticateRequest{*message}, authenticate_version_, Stage::kProof);
        } else {
            end("login", message.error().message, "Set the user's credential anew.");
        }
    } else if (awaited == Stage::kProof && !scram_.proves_server(response.bytes)) {
        end("login", "the broker does not prove that it knows the password", kSeeListener);
    }
}

}  // namespace causeway::rules
