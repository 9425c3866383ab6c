#include "gateway/admin/sealing/progress.h"

#include <algorithm>
#include <array>

#include <nlohmann/json.hpp>

namespace causeway::sealing {
namespace {

void report_members(auto& report, auto visit) {
    visit("keys", report.keys);
    visit("seals_with", report.seals_with);
    visit("scrubbed", report.scrubbed);
    visit("scrub_waits", report.scrub_waits);
    visit("steps", report.steps);
    visit("leftovers", report.leftovers);
}

std::string first_key_of(const NodeReport& node) {
    return node.keys.empty() ? std::string() : node.keys.front();
}

std::string silence_of(const NodeReport& node) {
    return "node " + node.name + " does not answer: start it, or remove it from the cluster";
}

// What keeps the cluster from agreeing on the first key of `eager`.
std::vector<std::string> obstacles_to(const NodeReport& eager,
                                      const std::vector<NodeReport>& nodes) {
    std::vector<std::string> lines;
    for (const NodeReport& node : nodes) {
        if (!node.answers) {
            lines.push_back(silence_of(node));
        } else if (first_key_of(node) != first_key_of(eager)) {
            lines.push_back("node " + eager.name + " has key " + first_key_of(eager) +
                            " first, and node " + node.name + " has " +
                            (node.keys.empty() ? "no key" : "key " + first_key_of(node)) +
                            ": give every node the same keys");
        }
    }
    return lines;
}

}  // namespace

std::string to_text(const NodeReport& report) {
    nlohmann::json json;
    report_members(report, [&json](const char* key, const auto& value) { json[key] = value; });
    return json.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
}

NodeReport report_of(const std::string& node, const std::optional<std::string>& text) {
    NodeReport report;
    report.name = node;
    try {
        const nlohmann::json json = nlohmann::json::parse(text.value_or(""));
        report_members(report,
                       [&json](const char* key, auto& value) { value = json.value(key, value); });
        report.answers = true;
    } catch (const nlohmann::json::exception&) {
        report.answers = false;
    }
    return report;
}

std::string_view name_of(State state) {
    constexpr std::array kNames{"off", "waiting", "sealing", "sealed"};
    static_assert(kNames.size() == static_cast<std::size_t>(State::kSealed) + 1);
    return kNames.at(static_cast<std::size_t>(state));
}

State state_of(const keyring::Agreement& agreement, const std::string& wanted) {
    if (!wanted.empty() && wanted != agreement.key()) {
        return State::kWaiting;
    }
    if (agreement.ids.empty()) {
        return State::kOff;
    }
    return agreement.finished ? State::kSealed : State::kSealing;
}

Progress progress_of(const keyring::Agreement& agreement, const std::vector<NodeReport>& nodes) {
    const auto eager = std::find_if(nodes.begin(), nodes.end(), [&](const NodeReport& node) {
        return state_of(agreement, first_key_of(node)) == State::kWaiting;
    });
    Progress progress;
    if (eager != nodes.end()) {
        progress.state = State::kWaiting;
        progress.waits = obstacles_to(*eager, nodes);
        if (progress.waits.empty()) {
            keyring::Agreement next = agreement;
            std::erase(next.ids, first_key_of(*eager));
            next.ids.insert(next.ids.begin(), first_key_of(*eager));
            next.finished = false;
            progress.next = std::move(next);
        }
        return progress;
    }
    progress.state = state_of(agreement, "");
    for (const NodeReport& node : nodes) {
        if (progress.state == State::kSealing && !node.answers) {
            progress.waits.push_back(silence_of(node));
        }
    }
    return progress;
}

}  // namespace causeway::sealing
