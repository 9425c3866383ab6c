#include "gateway/admin/api/rules/canary.h"

#include <algorithm>
#include <cmath>

#include "cluster/control/folder_rules.h"
#include "core/message/level.h"
#include "rules/engine/set_changes.h"

namespace causeway::api {
namespace {

constexpr const char* kCanaryKind = "canary";
constexpr const char* kCanaryName = "rules";

std::uint32_t share_of(double percent) {
    const bool sound = percent >= 0.01 && percent <= 100;
    return sound ? static_cast<std::uint32_t>(std::lround(percent * 100)) : 0;
}

// Two versions that feed one key with other functions would keep clearing each other's.
std::string shared_state(const rules::RuleSet& active, const rules::RuleSet& tried) {
    for (const rules::RuleInfo& rule : tried.rules()) {
        if (!rule.state || rule.state->key_is_of_one_client) {
            continue;
        }
        const auto old = std::ranges::find(active.rules(), rule.id, &rules::RuleInfo::id);
        if (old != active.rules().end() && old->state &&
            old->state->grouping == rule.state->grouping &&
            !std::ranges::is_permutation(old->state->cells, rule.state->cells)) {
            return "the rule " + rule.id +
                   " remembers other things than before, under keys that clients may share; give "
                   "it a new id, or apply it without a canary";
        }
    }
    return {};
}

}  // namespace

std::vector<rules::SourceFile> sources_of(const std::vector<control::RuleFile>& files) {
    std::vector<rules::SourceFile> sources;
    sources.reserve(files.size());
    for (const control::RuleFile& file : files) {
        sources.push_back(rules::SourceFile{file.name, file.text});
    }
    return sources;
}

Canary canary_in(const control::Documents& documents) {
    const auto found = documents.find({kCanaryKind, kCanaryName});
    Canary canary;
    if (found == documents.end()) {
        return canary;
    }
    canary.revision = found->second.revision;
    try {
        const Json json = parse_json(found->second.text);
        json.at("version").get_to(canary.version);
        json.at("base").get_to(canary.base);
        canary.share = share_of(json.value("percent", 0.0));
        json.at("for_s").get_to(canary.for_s);
        json.at("min_messages").get_to(canary.min_messages);
        json.at("manual").get_to(canary.manual);
        json.at("started_at_ms").get_to(canary.started_at_ms);
        json.at("reason").get_to(canary.reason);
        json.at("ended_at_ms").get_to(canary.ended_at_ms);
        json.at("never_active").get_to(canary.never_active);
        canary.promoting = json.value("promoting", false);
        json.at("state").get_to(canary.state);
    } catch (const Json::exception&) {
        canary.state.clear();  // What cannot be read does not run.
    }
    return canary;
}

std::uint64_t tried_version(const control::Model& model) {
    const Canary canary = canary_in(model.documents);
    return canary.runs() && canary.base == model.active_rules ? canary.version : 0;
}

Json json_of(const Canary& canary) {
    return {{"version", canary.version},
            {"base", canary.base},
            {"percent", canary.share / 100.0},
            {"for_s", canary.for_s},
            {"min_messages", canary.min_messages},
            {"manual", canary.manual},
            {"started_at_ms", canary.started_at_ms},
            {"state", canary.state.empty() ? "none" : canary.state},
            {"promoting", canary.promoting},
            {"reason", canary.reason},
            {"ended_at_ms", canary.ended_at_ms},
            {"never_active", canary.never_active}};
}

control::PutDocument put_of(const Canary& canary) {
    return {kCanaryKind, kCanaryName, canary.revision, compact_json(json_of(canary))};
}

Canary wished_canary(JsonFields wishes) {
    constexpr std::uint64_t kMonthS = std::uint64_t{30} * 86'400;
    wishes.only({"percent", "for_s", "min_messages", "manual"});
    Canary canary;
    const JsonView* percent = wishes.find("percent");
    canary.share = percent == nullptr ? 0 : share_of(percent->real);
    if (canary.share == 0) {
        wishes.refuse("percent", "must be a number from 0.01 to 100");
    }
    canary.for_s = wishes.wide("for_s", 1, kMonthS).value_or(canary.for_s);
    canary.min_messages =
        wishes.wide("min_messages", 0, 1'000'000'000).value_or(canary.min_messages);
    canary.manual = wishes.flag("manual");
    return canary;
}

void begin_canary(Canary& wish, const control::Model& model, std::uint64_t now_ms) {
    const Canary last = canary_in(model.documents);
    wish.revision = last.revision;
    wish.version = model.rules.back().version + 1;
    wish.base = model.active_rules;
    wish.started_at_ms = now_ms;
    wish.state = "running";
    wish.never_active = last.never_active;
    std::erase_if(wish.never_active, [&](std::uint64_t version) {
        return version == model.active_rules || control::find_rules(model, version) == nullptr;
    });
    wish.never_active.push_back(wish.version);
}

std::string canary_obstacle(const control::Model& model, std::span<const rules::SourceFile> active,
                            std::span<const rules::SourceFile> files) {
    if (model.active_rules == 0 && model.level < control::kLevelOfFolderRules) {
        return awaits_upgrade("a canary beside the rules of rules_dir");
    }
    if (const std::uint64_t tried = tried_version(model); tried != 0) {
        return "version " + std::to_string(tried) +
               " is being tried; end that with `causeway rules canary --promote` or `--withdraw`";
    }
    for (const std::string& changed : rules::changes_between(active, files).changed) {
        if (changed.starts_with("sink:")) {
            return "the sink " + changed.substr(5) +
                   " is changed, and a sink serves all clients alike; declare the new one under "
                   "another id";
        }
    }
    const auto before = rules::RuleSet::compile(active);
    const auto after = rules::RuleSet::compile(files);
    return before && after ? shared_state(**before, **after) : "";
}

}  // namespace causeway::api
