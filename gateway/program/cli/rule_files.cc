#include "gateway/program/cli/rule_files.h"

#include <iostream>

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

}  // namespace causeway::root
