#include "rules/destination/web/web_client.h"

#include <optional>
#include <utility>

#include "core/base/concat.h"
#include "core/base/one_line.h"
#include "core/curl/url.h"
#include "core/io/clock.h"
#include "rules/sink/http_response.h"
#include "rules/sink/http_secrets.h"

namespace causeway::rules {
namespace {

// The Deadline ends a request that makes no progress.
constexpr std::uint32_t kRequestMsMax = 86'400'000;

curl::Reply unanswered(curl::Fault fault, std::string why) {
    curl::Reply reply;
    reply.fault = fault;
    reply.error = std::move(why);
    return reply;
}

std::string_view remedy_of(curl::Fault fault) {
    switch (fault) {
        case curl::Fault::kTls:
            return R"(check that the server speaks https, and that "ca_file" in "tls" has its CA)";
        case curl::Fault::kOwnCertificate:
            return R"(check "cert_file" and "key_file" in "tls")";
        case curl::Fault::kTimeout:
            return R"(see whether the server is overloaded, or raise "timeout_ms")";
        default:
            return R"(check "url", and that the server runs)";
    }
}

}  // namespace

WebClient::WebClient(const DestinationOptions& options)
    : url_(options.settings.text("url")),
      secrets_(options.secrets),
      tls_(options.tls),
      slice_(loop_, [this] { loop_.again(); }),
      client_(loop_, {tls_.ca_file, tls_.cert_file, tls_.key_file, tls_.verify, kRequestMsMax}, 1) {
    url_.erase(url_.find_last_not_of('/') + 1);
}

curl::Reply WebClient::request(const curl::Call& call, std::string_view body, Deadline& deadline) {
    if (tls_.on && !url_.starts_with("https:")) {
        return unanswered(curl::Fault::kTls, R"(the sink has "tls", but its "url" is not https)");
    }
    deadline.renew();
    std::optional<curl::Reply> reply;
    const auto keep = [&](curl::Reply answer) {
        reply = std::move(answer);
        loop_.again();
    };
    // By this header the hub's own API tells a rule's request from an operator's on loopback.
    curl::Call marked = call;
    marked.headers.emplace_back("Causeway-Delivery", "batch");
    if (!client_.start(marked, body, keep)) {
        return unanswered(curl::Fault::kTransport, "libcurl refuses the request");
    }
    slice_.start(Deadline::kSliceMs, Deadline::kSliceMs);
    while (!reply && !deadline.over()) {
        loop_.turn();
        deadline.watch(loop_);
    }
    if (!reply) {
        client_.close();
        return unanswered(curl::Fault::kTimeout, "the server did not answer in time");
    }
    // Here, since half a secret would not be found once the words are cut.
    reply->body = without_secrets(std::move(reply->body), secrets_);
    return std::move(*reply);
}

std::vector<TrialStep> WebClient::steps_to(TrialStep place, const DeliveryOutcome& outcome) const {
    const bool secure = url_.starts_with("https:");
    if (outcome.kind != OutcomeKind::kDelivered && outcome.status == 0) {
        return {step_of(secure || tls_.on ? "TLS" : "HTTP", outcome, {})};
    }
    std::vector<TrialStep> steps;
    if (secure) {
        steps.push_back({"TLS", true,
                         tls_.verify ? "the server's certificate is good"
                                     : "the server's certificate was not verified"});
    }
    if (outcome.reason.starts_with("login: ")) {
        steps.push_back(step_of("login", outcome, {}));
        return steps;
    }
    if (!outcome.reason.starts_with("http ")) {
        steps.push_back({"login", true, "the server did not refuse it"});
    }
    steps.push_back(step_of(std::move(place.name), outcome, std::move(place.said)));
    return steps;
}

DeliveryOutcome retry_of(const curl::Reply& reply, std::string_view words) {
    if (reply.status == 0) {
        return to_retry(classify_transport(reply.fault, reply.error).reason,
                        std::string(remedy_of(reply.fault)));
    }
    DeliveryOutcome outcome =
        classify_status(reply.status, reply.retry_after, {}, io::SystemClock().wall_ms() / 1000);
    if (outcome.kind == OutcomeKind::kRetry) {
        outcome.detail = "the server is overloaded, full or failing: see its log";
    } else if (reply.location.empty()) {
        outcome.detail = R"(check that "url" is the server's API, with the right scheme and port)";
    } else {
        outcome.detail = R"(redirects are not followed: "url" must be that of )" +
                         curl::shown_url(reply.location, true);
    }
    outcome.kind = OutcomeKind::kRetry;
    outcome.reason = concat("http ", reply.status, words.empty() ? "" : ": ",
                            first_words(words, kReasonBytesMax));
    outcome.status = reply.status;
    return outcome;
}

TrialStep step_of(std::string name, const DeliveryOutcome& outcome, std::string done) {
    if (outcome.kind == OutcomeKind::kDelivered) {
        return {std::move(name), true, std::move(done)};
    }
    const std::size_t repeated = outcome.reason.starts_with(name + ": ") ? name.size() + 2 : 0;
    return {std::move(name), false,
            concat(outcome.reason.substr(repeated), outcome.detail.empty() ? "" : "; ",
                   outcome.detail)};
}

}  // namespace causeway::rules
