#include "gateway/admin/rulewatch/backfill_forms.h"

#include <algorithm>
#include <array>

#include <absl/strings/str_cat.h>

#include "rules/engine/fingerprint.h"

namespace causeway::rulewatch {

tl::expected<BackfillWish, io::HttpResponse> backfill_wish(api::JsonFields& body) {
    constexpr std::uint64_t kAny = ~std::uint64_t{0} >> 1U;
    BackfillWish wish;
    wish.job.id.kind = streaming::cursor::Kind::kBackfill;
    body.require("rule");
    wish.job.stream = body.text("stream");
    if (!streaming::is_stream_name(wish.job.stream)) {
        body.refuse("stream", "must be the name of a stream");
    }
    const std::uint64_t since = body.wide("since_ms", 0, kAny).value_or(0);
    const std::uint64_t until = body.wide("until_ms", 1, kAny).value_or(0);
    if (until != 0 && until <= since) {
        body.refuse("until_ms", "must be after since_ms: the range must begin before it ends");
    }
    wish.job.backfill = {std::string(body.text("rule")),
                         body.number("rate", 1, 1'000'000).value_or(1'000), since, until};
    wish.from = body.wide("from", 0, kAny).value_or(0);
    wish.to = body.wide("to", 1, kAny).value_or(kAny);
    if (wish.to <= wish.from) {
        body.refuse("from", "and to must be offsets in this order; to is not included");
    }
    wish.partition = body.number("partition", 0, streaming::kPartitionsMax - 1);
    if (body.failed()) {
        return tl::unexpected(api::error(400, body.problem()));
    }
    return wish;
}

tl::expected<std::uint64_t, io::HttpResponse> backfill_version(const streaming::cursor::Job& job,
                                                               const rules::RuleSet* active) {
    const auto refuse = [](std::string_view why) { return tl::unexpected(api::error(409, why)); };
    const auto found = rules::find_enabled(active, job.backfill.rule);
    if (!found) {
        return tl::unexpected(
            api::error(404, "no active rule has that id, or it is disabled; activate it first"));
    }
    const rules::RuleInfo& rule = active->rules()[found->index];
    if (rule.state) {
        return refuse(
            "the rule has memory, and old records would spoil what it knows of today; `causeway "
            "rules diff` tries such a rule on a stream");
    }
    if (std::all_of(rule.sources.begin(), rule.sources.end(),
                    [](const std::string& source) { return source.starts_with("$events/"); })) {
        return refuse("the rule reads only events, and a backfill gives it messages");
    }
    const auto writes_back = [&](const rules::ActionInfo& action) {
        return action.kind == rules::ActionKind::kStream && action.target == job.stream;
    };
    if (std::any_of(rule.actions.begin(), rule.actions.end(), writes_back) ||
        std::any_of(rule.error_actions.begin(), rule.error_actions.end(), writes_back)) {
        return refuse(
            "the rule writes to this same stream, which would get its records twice; move that "
            "action into a rule of its own");
    }
    return found->fingerprint;
}

std::string backfill_id(GroupId set, std::uint64_t number) {
    return absl::StrCat(set.value(), "-", number);
}

api::Json backfill_json(GroupId set, const streaming::cursor::Job& job,
                        const rules::RuleSet* active) {
    constexpr std::array kStateNames{"running", "done", "cancelled", "stream_deleted"};
    api::Json shown{{"id", backfill_id(set, job.id.number)},
                    {"rule", job.backfill.rule},
                    {"stream", job.stream},
                    {"state", kStateNames.at(static_cast<std::size_t>(job.state))},
                    {"rate", job.backfill.rate},
                    {"offsets", job.backfill.offsets},
                    {"passed", job.counts.passed},
                    {"fired", job.counts.taken},
                    {"ignored", job.counts.ignored},
                    {"failed", job.counts.failed},
                    {"unfit", job.counts.unfit},
                    {"missed", job.counts.missed},
                    {"started_at_ms", job.started_at}};
    if (job.state != streaming::cursor::State::kRunning) {
        shown["ended_at_ms"] = job.ended_at;
    } else if (const auto rule = rules::find_enabled(active, job.backfill.rule);
               !rule || rule->fingerprint != job.version) {
        shown["state"] = "paused";
        shown["reason"] = rule ? "the rule has changed; change it back, resume with it, or cancel"
                               : "the rule is gone or disabled; bring it back, or cancel";
    } else if (job.waits) {
        shown["state"] = "waiting";
        shown["reason"] = "a queue, sink or stream of the rule is full, or the way to another set";
    }
    return shown;
}

io::HttpResponse backfill_refusal(streaming::Fault fault) {
    using streaming::Fault;
    switch (fault) {
        case Fault::kNotFound:
            return api::error(404, "no stream has that name; `causeway stream list` names them");
        case Fault::kConflict:
            return api::error(409, "the backfill has ended");
        case Fault::kTooMany:
            return api::error(409, absl::StrCat(streaming::cursor::kRunningBackfillsMax,
                                                " backfills run already; wait, or cancel one"));
        case Fault::kUpgrading:
            return api::error(409, "there are no streams until the upgrade to 1.7 is finished");
        case Fault::kDiskFull:
            return api::error(507, "the leader's disk is nearly full");
        case Fault::kUnknown:
            return api::error(503,
                              "the answer was lost; `causeway rules backfill list` shows whether "
                              "it was done");
        default:
            return api::error(503, "a set has no leader; try again");
    }
}

}  // namespace causeway::rulewatch
