#include "gateway/program/cli/cluster/upgrade_plan.h"

#include <algorithm>
#include <map>
#include <tuple>

#include <nlohmann/json.hpp>

namespace causeway::root {

using Json = nlohmann::json;

namespace {

std::string version_of(const Json& node) { return node.value("version", ""); }

std::vector<Json> voters_of(const Json& view, const Json& set) {
    std::vector<Json> voters;
    for (const Json& replica : set.at("replicas")) {
        for (const Json& node : view.at("nodes")) {
            if (node.at("id") == replica.at("node") && replica.at("role") != "learner") {
                voters.push_back(node);
            }
        }
    }
    return voters;
}

std::string wait_text(std::uint64_t seconds) {
    constexpr std::uint64_t kMinuteS = 60;
    return seconds < 2 * kMinuteS ? std::to_string(seconds) + " s"
                                  : std::to_string(seconds / kMinuteS) + " minutes";
}

}  // namespace

const Json* find_node(const Json& view, const std::string& name) {
    for (const Json& node : view.at("nodes")) {
        if (node.at("name") == name || node.at("id").dump() == name) {
            return &node;
        }
    }
    return nullptr;
}

std::string newest_version(const Json& view, const std::string& own) {
    std::string newest = own;
    for (const Json& node : view.at("nodes")) {
        if (strverscmp(version_of(node).c_str(), newest.c_str()) > 0) {
            newest = version_of(node);
        }
    }
    return newest;
}

std::vector<std::string> nodes_to_replace(const Json& view, const std::string& version) {
    // Who leads least goes first, so a node that has handed over stays the next one.
    std::vector<std::tuple<bool, std::uint64_t, std::string>> ranked;
    for (const Json& node : view.at("nodes")) {
        if (node.at("alive").get<bool>() && version_of(node) != version) {
            ranked.emplace_back(node.at("id") == view.at("control_leader"),
                                node.at("leads").get<std::uint64_t>(),
                                node.at("name").get<std::string>());
        }
    }
    std::sort(ranked.begin(), ranked.end());
    std::vector<std::string> names;
    names.reserve(ranked.size());
    for (const auto& [leads_control, leads, name] : ranked) {
        names.push_back(name);
    }
    return names;
}

StopPlan plan_stop(const Json& view, const std::string& name, const std::string& version) {
    StopPlan plan;
    for (const char* key : {"problems", "under_way"}) {
        for (const Json& line : view.at(key)) {
            plan.waits_for.push_back(line.get<std::string>());
        }
    }
    std::map<std::string, std::uint64_t> given;
    const auto rank = [&](const Json& node) {
        return std::tuple(
            node.at("draining").get<bool>(), version_of(node) != version,
            node.at("leads").get<std::uint64_t>() + given[node.at("name").get<std::string>()]);
    };
    for (const Json& set : view.at("sets")) {
        std::vector<Json> others = voters_of(view, set);
        const auto own = std::find_if(others.begin(), others.end(),
                                      [&](const Json& node) { return node.at("name") == name; });
        if (own == others.end()) {
            continue;
        }
        const bool leads = own->at("id") == set.at("leader");
        others.erase(own);
        plan.interrupts = plan.interrupts || others.size() < 2;
        if (leads && !others.empty()) {
            const auto heir =
                std::min_element(others.begin(), others.end(),
                                 [&](const Json& a, const Json& b) { return rank(a) < rank(b); });
            plan.handovers.push_back(
                {set.at("set").get<std::uint32_t>(), heir->at("name").get<std::string>()});
            ++given[plan.handovers.back().to];
        }
    }
    return plan;
}

std::string level_text(const Json& view) {
    if (!view.contains("level")) {
        return "";
    }
    std::string text = "The cluster is at level " + view.at("level").dump() + ".";
    const Json& upgrade = view.at("upgrade");
    if (upgrade.is_null()) {
        return text + "\n";
    }
    const std::string target = "level " + upgrade.at("level").dump();
    if (upgrade.at("stage") == "ready") {
        text += " Every node knows " + target + ", and the older program can still come back.\n";
        return text +
               (upgrade.contains("finishes_in_s")
                    ? "The level rises in " +
                          wait_text(upgrade.at("finishes_in_s").get<std::uint64_t>()) +
                          ", or at once"
                    : "The level rises only") +
               " with: causeway cluster upgrade finish\n";
    }
    text += upgrade.at("stage") == "replacing"
                ? " It can rise to " + target + " when every node knows it.\n"
                : " It is rising to " + target + ", and the older program cannot come back.\n";
    for (const Json& line : upgrade.at("waits_for")) {
        text += "  " + line.get<std::string>() + "\n";
    }
    return text;
}

}  // namespace causeway::root
