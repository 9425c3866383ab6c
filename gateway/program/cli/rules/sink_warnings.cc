#include "gateway/program/cli/rules/sink_warnings.h"

#include <iostream>

#include <nlohmann/json.hpp>

#include "gateway/program/cli/shared/display.h"
#include "gateway/program/cli/shared/http_client.h"

namespace causeway::root {
namespace {

nlohmann::json sinks_at(const std::string& api) {
    const auto answer = nlohmann::json::parse(fetch(api, "/v1/sinks").value_or(""), nullptr, false);
    return answer.is_object() ? answer.value("sinks", nlohmann::json::array())
                              : nlohmann::json::array();
}

}  // namespace

void warn_of_backlogs(const std::string& api, const rules::RuleSet& next) {
    for (const nlohmann::json& sink : sinks_at(api)) {
        const std::string kind = sink.value("kind", "");
        const rules::SinkConfig* kept = next.find_sink(sink.value("id", ""));
        if (kind.empty() || sink.value("backlog", std::uint64_t{0}) == 0 ||
            (kept != nullptr && rules::name(kept->type) == kind)) {
            continue;
        }
        std::cerr << "warning: the sink " << display::cell(sink, "id") << " has a backlog of "
                  << sink["backlog"];
        if (kept == nullptr) {
            std::cerr
                << ", and these rules lack it; the backlog waits until a sink of that id is back\n";
        } else {
            std::cerr << ", and its type changes from " << display::cell(sink, "kind") << " to "
                      << rules::name(kept->type)
                      << "; what the new type refuses is given up, so a new id is safer\n";
        }
    }
}

void warn_of_unmade_sinks(const std::string& api) {
    for (const nlohmann::json& sink : sinks_at(api)) {
        if (!sink.value("kind", "").empty() && !sink.value("problem", "").empty()) {
            std::cerr << "warning: the sink " << display::cell(sink, "id")
                      << " cannot be made as configured: " << display::cell(sink, "problem")
                      << "\n";
        }
    }
}

}  // namespace causeway::root
