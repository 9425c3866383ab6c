#include "gateway/admin/tracing/exporter.h"

#include <algorithm>
#include <utility>

#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>

#include "core/base/one_line.h"
#include "core/curl/url.h"
#include "gateway/admin/tracing/otlp.h"
#include "gateway/http/fast_json.h"
#include "gateway/http/system.h"
#include "rules/sink/http_response.h"

namespace causeway::tracing {
namespace {

constexpr std::uint64_t kExportEveryMs = 1000;
constexpr std::uint64_t kBackOffMsMax = 30'000;
constexpr std::uint64_t kRetryAfterMsMax = 300'000;
constexpr std::uint64_t kComplainEveryMs = 60'000;
constexpr std::size_t kStepsOfRequest = 1024;
// Most publishers have their answer by then, which ends the span of the message.
constexpr std::int64_t kRestUs = 500'000;

curl::Options curl_options_of(const Options& options) {
    curl::Options made;
    made.ca_file = options.otlp_ca_file;
    made.timeout_ms = options.otlp_timeout_ms;
    return made;
}

std::uint64_t rejected_in(const std::string& body) {
    const auto json = api::view_json(body);
    const api::JsonView* part = json ? json->find("partialSuccess") : nullptr;
    const api::JsonView* count = part == nullptr ? nullptr : part->find("rejectedSpans");
    if (count == nullptr) {
        return 0;
    }
    std::uint64_t spelled = 0;
    return absl::SimpleAtoi(std::string(count->text), &spelled) ? spelled
                                                                : count->number.value_or(0);
}

}  // namespace

Exporter::Exporter(io::Loop& loop, Ring& ring, const Options& options, std::string node, Warn warn)
    : loop_(loop),
      ring_(ring),
      url_(options.otlp_url),
      node_(std::move(node)),
      warn_(std::move(warn)),
      client_(loop, curl_options_of(options), 1),
      timer_(loop, [this] { send(); }) {
    timer_.start(kExportEveryMs);
}

void Exporter::fill() {
    Spans spans;
    std::size_t steps = 0;
    for (Owed& owed : ring_.take_owed(kRestUs, kStepsOfRequest)) {
        steps += owed.record.steps.size();
        std::vector<Witness> self{{node_, Testimony{}}};
        self.front().said->records.push_back(std::move(owed.record));
        const Story story = *tell(self, 0);
        for (const Event& event : story.events) {
            if (event.seen.front().number > owed.after && is_exported(event.step)) {
                spans.add(story, event);
            }
        }
    }
    pause_ms_ = steps >= kStepsOfRequest ? 1 : kExportEveryMs;
    spans_ = spans.count();
    body_ = spans.body();
}

void Exporter::send() {
    if (spans_ == 0) {
        fill();
    }
    if (spans_ == 0) {
        timer_.start(pause_ms_);
    } else if (!client_.start({url_, "POST", {{"Content-Type", "application/json"}}}, body_,
                              [this](const curl::Reply& reply) { take(reply); })) {
        curl::Reply none;
        none.error = "the request cannot be made";
        take(none);
    }
}

void Exporter::take(const curl::Reply& reply) {
    const std::uint32_t status = reply.status;
    const bool taken = status / 100 == 2;
    counts_.failures += taken ? 0 : 1;
    if (status == 0 || status == 429 || (status >= 502 && status <= 504)) {
        complain(absl::StrCat(
            status == 0 ? "does not answer: " + reply.error : absl::StrCat("answers ", status),
            "; spans wait for it while trace.ring_bytes has room"));
        back_off_ms_ = std::clamp(back_off_ms_ * 2, kExportEveryMs / 2, kBackOffMsMax);
        const auto asked_ms = rules::parse_retry_after(reply.retry_after, api::now_s());
        timer_.start(std::clamp(asked_ms.value_or(0), back_off_ms_, kRetryAfterMsMax));
        return;
    }
    const std::uint64_t rejected = taken ? std::min(rejected_in(reply.body), spans_) : spans_;
    if (rejected != 0) {
        complain(absl::StrCat("rejects ", rejected, " spans with status ", status, " (",
                              first_words(reply.body, 200),
                              "); they are dropped. Check trace.otlp_url and the collector's log"));
    }
    counts_.rejected += rejected;
    counts_.exported += std::exchange(spans_, 0) - rejected;
    back_off_ms_ = 0;
    timer_.start(pause_ms_);
}

void Exporter::complain(const std::string& what) {
    if (loop_.now_ms() >= quiet_until_) {
        quiet_until_ = loop_.now_ms() + kComplainEveryMs;
        warn_(absl::StrCat("trace: the collector ", curl::shown_url(url_), " ", what));
    }
}

}  // namespace causeway::tracing
