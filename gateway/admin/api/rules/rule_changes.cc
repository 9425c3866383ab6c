#include "gateway/admin/api/rules/rule_changes.h"

#include <algorithm>

#include "cluster/control/folder_rules.h"
#include "core/base/concat.h"
#include "gateway/admin/api/rules/canary.h"

namespace causeway::api {
namespace {

constexpr std::size_t kNamedRulesMax = 50;

RuleIds enabled_in_active_version(const control::Model& model) {
    const control::RuleVersion* active = control::find_rules(model, model.active_rules);
    RuleIds ids;
    if (active == nullptr) {
        return ids;
    }
    if (const auto set = rules::RuleSet::compile(sources_of(active->files))) {
        for (const rules::RuleInfo& rule : (*set)->rules()) {
            if (rule.enabled) {
                ids.insert(rule.id);
            }
        }
    }
    return ids;
}

}  // namespace

std::string conflict_with(const Basis& basis, const control::Model& model,
                          std::optional<std::uint64_t> wanted) {
    constexpr const char* kRemedy = " meanwhile, so nothing was done; look at the rules again";
    const std::uint64_t active = model.active_rules;
    const std::uint64_t tried = tried_version(model);
    const std::uint64_t seen = basis.canary.value_or(tried);
    if (wanted == active && tried == 0) {  // The request is repeated, or somebody wanted the same.
        return {};
    }
    if (basis.active.value_or(active) != active) {
        return active == 0 ? concat("the nodes have returned to rules_dir", kRemedy)
                           : concat("version ", active, " has become active", kRemedy);
    }
    if (seen != tried && tried != 0) {
        return concat("a canary of version ", tried, " has begun", kRemedy);
    }
    if (seen != tried && wanted == seen) {
        return concat("the canary of version ", seen, " was withdrawn", kRemedy);
    }
    return {};
}

control::ActivateRules activation_of(std::uint64_t version, std::optional<std::uint64_t> base,
                                     std::uint32_t level) {
    return {version, level >= control::kLevelOfFolderRules ? base : std::nullopt};
}

RuleIds rules_ended_by(const rules::RuleSet& wanted, const control::Model& model,
                       const std::vector<Part>& folders) {
    RuleIds ids = enabled_in_active_version(model);
    for (const Part& part : folders) {
        const Json held = answered_under(part, "rules");
        for (const auto& rule : held.items()) {
            if (rule.value() == true) {
                ids.insert(rule.key());
            }
        }
    }
    for (const rules::RuleInfo& rule : wanted.rules()) {
        ids.erase(rule.id);
    }
    return ids;
}

RuleIds rules_ended_by_folders(const node::ClusterView& view, const std::vector<Part>& folders) {
    const RuleIds running = enabled_in_active_version(view.model);
    RuleIds ended;
    for (const Part& part : folders) {
        const auto node = view.model.nodes.find(part.node ? part.node : view.self);
        const Json held = answered_under(part, "rules");
        if (node == view.model.nodes.end() || !node->second.roles.core) {
            continue;
        }
        for (const std::string& id : running) {
            if (!held.contains(id)) {
                ended.insert(id);
            }
        }
    }
    return ended;
}

std::string obstacle_in_folders(const std::vector<Part>& folders) {
    for (const Part& part : folders) {
        if (answered_under(part, "refused") == true) {
            return concat(part.name.empty() ? "this node" : part.name,
                          " has faulty files in its rules_dir, or has lost them all, so the rules "
                          "stay as they are; see `causeway rules check`, or put a file there that "
                          "holds []");
        }
    }
    return {};
}

std::string running_rules_text(const RuleIds& ids) {
    std::string text;
    std::size_t named = 0;
    for (auto id = ids.begin(); id != ids.end() && named < kNamedRulesMax; ++id, ++named) {
        text.append(named == 0 ? "" : ", ").append(*id);
    }
    if (named < ids.size()) {
        text += concat(" and ", ids.size() - named, " more");
    }
    return ids.empty() ? "" : concat("the running rule", ids.size() == 1 ? " " : "s ", text);
}

bool same_files(const control::RuleVersion& one, const control::RuleVersion& other) {
    return std::ranges::is_permutation(one.files, other.files);
}

std::optional<control::RuleVersion> version_of_folder(std::span<const rules::SourceFile> files,
                                                      const node::ClusterView& view) {
    const auto self = view.model.nodes.find(view.self);
    control::RuleVersion copy;
    copy.author = control::kRulesDirAuthor;
    copy.comment =
        "the rules_dir of " + (self == view.model.nodes.end() ? "a node" : self->second.name);
    std::size_t bytes = copy.author.size() + copy.comment.size();
    for (const rules::SourceFile& file : files) {
        bytes += file.path.size() + file.text.size();
        if (bytes > control::kRuleBytesMax || copy.files.size() == control::kRuleFilesMax ||
            file.path.size() > control::kAddressBytesMax) {
            return std::nullopt;
        }
        copy.files.push_back({file.path, file.text});
    }
    return copy;
}

}  // namespace causeway::api
