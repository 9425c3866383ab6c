#include "gateway/program/cli/rules/rule_files.h"

#include <iostream>
#include <vector>

#include "gateway/program/cli/shared/api_json.h"

namespace causeway::root {

nlohmann::json files_of_version(const nlohmann::json& rules, std::uint64_t wanted) {
    const nlohmann::json number = wanted == 0 ? rules["active"] : nlohmann::json(wanted);
    nlohmann::json holder = number == 0 ? rules["evaluated"] : nlohmann::json();
    for (const nlohmann::json& version : rules["versions"]) {
        holder = version["version"] == number ? version : holder;
    }
    if (holder.is_null()) {
        std::cerr << "there are no such rules; causeway rules versions lists what is kept\n";
        return {};
    }
    const nlohmann::json& files = holder["files"];
    if (files.is_null() || (!files.empty() && !files[0].contains("text"))) {
        std::cerr << holder.value("files_withheld",
                                  "only who may change rules may read their files")
                  << "\n";
        return {};
    }
    return files;
}

nlohmann::json basis_of(const nlohmann::json& rules) {
    if (!rules.contains("canary")) {
        return nlohmann::json::object();
    }
    return {{"base", rules["active"]}, {"base_canary", rules["canary"]}};
}

std::shared_ptr<const rules::RuleSet> active_rules(const std::string& api) {
    const nlohmann::json answer = ask_api("GET", api + "/v1/rules");
    const nlohmann::json files = answer.is_null() ? answer : files_of_version(answer, 0);
    if (files.is_null()) {
        return nullptr;
    }
    std::vector<rules::SourceFile> sources;
    for (const nlohmann::json& file : files) {
        sources.push_back({file.value("name", ""), file.value("text", "")});
    }
    const auto set = rules::RuleSet::compile(sources);
    if (!set) {
        std::cerr << "this program cannot read the hub's rules; use one of the hub's version\n";
    }
    return set.value_or(nullptr);
}

}  // namespace causeway::root
