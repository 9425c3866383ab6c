// The rules by HTTP: put a set of files as a new version, activate one, list them, try a message,
// what rules counted (docs/reference/rule-api.md). Part of the API's loop; inside this module.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "cluster/node/node.h"
#include "core/io/http_server.h"
#include "gateway/admin/api/rules/canary.h"
#include "gateway/admin/api/nodes/evaluated_rules.h"
#include "gateway/admin/api/rules/rule_changes.h"
#include "gateway/admin/api/rules/rule_notes.h"
#include "gateway/admin/api/nodes/whole_lists.h"

namespace causeway::api {

class Apps;

class RulesApi {
public:
    // All must outlive it.
    RulesApi(io::Loop& loop, node::Node& node, const EvaluatedRules& evaluated, WholeLists& lists,
             Routes& routes, std::function<Apps&()> apps);

private:
    // A request for a new version.
    struct Put {
        control::RuleVersion rules;
        Basis basis;
        std::optional<Canary> canary;
        std::uint64_t folder_version = 0;  // the version that was made of rules_dir for it
    };
    using Then = absl::AnyInvocable<void(io::HttpResponder)>;
    using Set = std::shared_ptr<const rules::RuleSet>;
    using Allowed = std::set<std::string>;  // "rule ID", "queue NAME" or "stream NAME"

    void list(Call& call);
    // `sets`: the names of what the nodes evaluate; null: not known.
    [[nodiscard]] Json json_of(const node::ClusterView& view, std::map<NodeId, Json>& sets,
                               bool files, bool admin) const;
    // Effect: `evaluated` gets the files of rules_dir, or the reason why not.
    void add_own_files(bool admin, Json& evaluated) const;
    // The files of the active version, or else those of this node.
    [[nodiscard]] std::vector<rules::SourceFile> in_force(const node::ClusterView& view) const;
    void check(Call& call, JsonFields& body);
    void put(Call& call, JsonFields& body);
    // Effect: calls `then`, unless `wanted` lacks a running rule or would delete something at
    // once that `allowed` does not name. In that case the request is answered.
    void unless_deleting(const node::ClusterView& view, const Set& wanted, const Allowed& allowed,
                         io::HttpResponder responder, Then then);
    // The same, when the rules that would end are known.
    void unless_deleting_with(RuleIds ended, const Set& wanted, const Allowed& allowed,
                              io::HttpResponder responder, Then then);
    // Why the version does not fit the cluster as it is now; empty: it fits.
    [[nodiscard]] std::string obstacle_to(const Put& put, const node::ClusterView& view) const;
    // Effect: as store(), unless there is an obstacle or the files are the active ones.
    void put_on(Put put, io::HttpResponder responder);
    // Effect: as store(), after `folder` has become the version before.
    void store_behind(control::RuleVersion folder, node::ClusterView view, Put put,
                      io::HttpResponder responder);
    // Effect: the files become the next version, which is activated or tried.
    void store(const node::ClusterView& view, Put put, io::HttpResponder responder);
    void activate(Call& call, JsonFields& body);
    // Returns `then`, preceded by what must be noted of the canary before `version` is activated.
    [[nodiscard]] Then after_noting_canary(const control::Model& model, std::uint64_t version,
                                           const Basis& basis, Then then);
    void return_to_folders(node::ClusterView view, control::ActivateRules command, bool confirmed,
                           io::HttpResponder responder);
    // `notes`: for the audit log. `told`: what the answer has beside "active".
    void activate_version(control::ActivateRules command, RuleNotes notes, Json told,
                          io::HttpResponder responder);
    // Effect: calls `then` when the command is applied, and otherwise answers the request.
    void propose(control::Command command, io::HttpResponder responder, Then then);

    io::Loop& loop_;
    node::Node& node_;
    const EvaluatedRules& evaluated_;
    WholeLists& lists_;
    std::function<Apps&()> apps_;
};

}  // namespace causeway::api
