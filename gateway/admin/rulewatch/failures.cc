#include "gateway/admin/rulewatch/failures.h"

#include <algorithm>
#include <utility>

#include <absl/strings/str_cat.h>

#include "core/base/one_line.h"
#include "rules/engine/failure_place.h"

namespace causeway::rulewatch {
namespace {

constexpr MonoMs kMinuteMs = 60'000;
constexpr std::size_t kErrorBytesMax = 512;

Json failure_json(const router::FailedRule& failed, const rules::FailurePlace& place) {
    Json json{{"topic", failed.topic},
              {"event", failed.event},
              {"client_id", failed.client_id},
              {"action", failed.failure.action},
              {"reason", rules::name(failed.failure.reason)},
              {"error", place.in_file.message},
              {"skipped", failed.skipped},
              {"file", place.in_file.file},
              {"line", place.in_file.line},
              {"column", place.in_file.column},
              {"sql", nullptr}};
    if (const auto& sql = place.sql) {
        json["sql"] = {{"line", sql->line},
                       {"column", sql->column},
                       {"excerpt", sql->text},
                       {"masked", sql->masked},
                       {"caret", sql->caret}};
    }
    return json;
}

std::string failure_line(const std::string& rule, const router::FailedRule& failed,
                         const rules::FailurePlace& place, std::uint64_t unsaid) {
    std::string line = absl::StrCat(
        "rule ", rule, " failed on \"", failed.event.empty() ? failed.topic : failed.event,
        "\" from client \"", failed.client_id, "\": ", rules::to_string(place.in_file));
    if (const auto& sql = place.sql) {
        absl::StrAppend(&line, "; at line ", sql->line, ", column ", sql->column,
                        " of its SQL: ", sql->masked);
    } else {
        absl::StrAppend(&line, "; in its ", failed.failure.action, " action");
    }
    if (unsaid != 0) {
        absl::StrAppend(&line, "; ", unsaid, " failures before this one were not logged");
    }
    if (failed.suspends) {
        line +=
            "; the rule is suspended on this node: make it cheaper, or raise limits.rule_steps_max";
    }
    return one_line(line);
}

}  // namespace

// A rule that fails all the time does not push out the others.
void Failures::keep(const std::string& rule, Json json) {
    kept_.push_front({rule, std::move(json)});
    std::size_t of_rule = 0;
    const auto surplus = std::find_if(kept_.begin(), kept_.end(), [&](const Kept& one) {
        return one.rule == rule && ++of_rule > kOfRuleMax;
    });
    if (surplus != kept_.end()) {
        kept_.erase(surplus);
    } else if (kept_.size() > kKeptMax) {
        kept_.pop_back();
    }
}

std::string Failures::note(const router::FailedRule& failed, MonoMs now, std::uint64_t wall_ms) {
    const std::string& rule = failed.set->rules()[failed.failure.rule].id;
    rules::FailurePlace place = rules::locate(*failed.set, failed.failure);
    place.in_file.message = first_words(place.in_file.message, kErrorBytesMax);
    Json json = failure_json(failed, place);
    json["rule"] = rule;
    json["at_ms"] = wall_ms;
    keep(rule, std::move(json));

    if (version_ != failed.set->version()) {
        version_ = failed.set->version();
        said_.clear();
    }
    if (now >= minute_ends_) {
        minute_ends_ = now + kMinuteMs;
        lines_ = 0;
    }
    Said& said = said_[failed.failure.rule];
    said.unsaid += failed.skipped;
    if (!failed.suspends && (now < said.quiet_until || lines_ >= kLinesMax)) {
        ++said.unsaid;
        return {};
    }
    ++lines_;
    said.quiet_until = now + kMinuteMs;
    return failure_line(rule, failed, place, std::exchange(said.unsaid, 0));
}

Json Failures::newest(const std::string& rule, std::size_t limit) const {
    Json list = Json::array();
    for (const Kept& one : kept_) {
        if (list.size() < limit && (rule.empty() || one.rule == rule)) {
            list.push_back(one.json);
        }
    }
    return list;
}

Json whole_failures(const std::vector<api::NodeSays>& said, std::size_t limit, bool strings) {
    std::vector<Json> failures;
    Json suspended = Json::array();
    Json failing = Json::array();
    Json missing = Json::array();
    for (const api::NodeSays& node : said) {
        Json part = api::parse_json(node.text.value_or("{}"));
        if (!part.contains("failures")) {
            missing.push_back(node.node);
            continue;
        }
        for (Json& failure : part["failures"]) {
            failure["node"] = node.node;
            if (Json& sql = failure["sql"]; sql.is_object()) {
                sql["excerpt"] = sql[strings ? "excerpt" : "masked"];
                sql.erase("masked");
            }
            failures.push_back(std::move(failure));
        }
        for (const Json& rule : part["suspended"]) {
            suspended.push_back({{"rule", rule}, {"node", node.node}});
        }
        for (const auto& rule : part["failing"].items()) {
            failing.push_back(
                {{"rule", rule.key()}, {"node", node.node}, {"percent", rule.value()}});
        }
    }
    std::stable_sort(failures.begin(), failures.end(), [](const Json& a, const Json& b) {
        return a.value("at_ms", Json()) > b.value("at_ms", Json());
    });
    failures.resize(std::min(failures.size(), limit));
    return {{"failures", failures},
            {"suspended", suspended},
            {"failing", failing},
            {"missing_nodes", missing}};
}

}  // namespace causeway::rulewatch
