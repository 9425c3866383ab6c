// The rules by HTTP: put a set of files as a new version, activate one, list them, try a message,
// what rules counted (docs/reference/rule-api.md). Part of the API's loop; inside this module.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "cluster/node/node.h"
#include "core/io/http_server.h"
#include "gateway/admin/api/api.h"
#include "gateway/admin/api/canary.h"
#include "gateway/admin/api/rule_notes.h"
#include "gateway/admin/api/whole_lists.h"

namespace causeway::api {

class RulesApi {
public:
    // All must outlive it.
    RulesApi(io::Loop& loop, node::Node& node, const EvaluatedRules& evaluated, WholeLists& lists,
             Routes& routes, std::function<Apps&()> apps);

private:
    void list(Call& call);
    // `sets`: the names of what the nodes evaluate; null: not known.
    [[nodiscard]] Json json_of(const node::ClusterView& view, std::map<NodeId, Json>& sets,
                               bool files) const;
    // Effect: `evaluated` gets the files of rules_dir, or the reason why not.
    void add_own_files(bool admin, Json& evaluated) const;
    // The files of the active version, or else those of this node.
    [[nodiscard]] std::vector<rules::SourceFile> in_force(const node::ClusterView& view) const;
    void check(Call& call, const Json& body);
    void put(Call& call, const Json& body);
    // Effect: calls `then`, unless the files would delete something at once and `confirmed` is
    // false. In that case the request is answered.
    void unless_deleting(const std::vector<control::RuleFile>& files, bool confirmed,
                         io::HttpResponder responder,
                         absl::AnyInvocable<void(io::HttpResponder)> then);
    // Effect: as store(), if the version fits the cluster as it is now.
    void put_on(std::uint64_t base, control::PutRules command, std::optional<Canary> canary,
                io::HttpResponder responder);
    // Effect: the files become the next version, which is activated or tried.
    void store(const node::ClusterView& view, control::PutRules command,
               std::optional<Canary> canary, io::HttpResponder responder);
    void start_canary(const Canary& canary, RuleNotes notes, io::HttpResponder responder);
    void activate(Call& call, const Json& body);
    // Why this node would not take the files: a fault, or a sink that names what it may not.
    [[nodiscard]] std::optional<io::HttpResponse> refusal_of(
        const std::vector<control::RuleFile>& files) const;
    // `notes`: for the audit log.
    void activate_version(std::uint64_t version,
                          std::vector<std::pair<std::string, std::string>> notes,
                          io::HttpResponder responder);

    io::Loop& loop_;
    node::Node& node_;
    const EvaluatedRules& evaluated_;
    WholeLists& lists_;
    std::function<Apps&()> apps_;
};

}  // namespace causeway::api
