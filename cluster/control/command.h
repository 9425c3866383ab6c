// The commands of the control group and their bytes (docs/formats/control.md). A command that was
// applied and is proposed again, because its proposer never learned the outcome, gives the same
// outcome and changes nothing. Pure; any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "cluster/control/model.h"

namespace causeway::control {

struct NewNode {
    std::string uuid;
    std::string name;
    std::string address;
    Roles roles;
    std::string extra;
};

// The founders get the ids 1, 2, 3 … in this order, which is that of the configuration with which
// they started group 0. A cluster that was restored keeps the sets that splits have added.
struct CreateCluster {
    std::string cluster_id;
    std::uint32_t sets = 1;
    std::uint32_t voters_per_set = 3;  // Odd.
    std::vector<NewNode> founders;
    std::uint32_t level = 0;  // The highest that all founders know.
};

// A node with this uuid that is there already keeps its id; its name, address and roles are
// replaced.
struct AddNode {
    NewNode node;
};

struct UpdateNode {
    NodeId node;
    std::string address;
    std::uint64_t boot = 0;  // The start at which the node itself says so; 0: an operator does.
};

// From now on the node should hold nothing, or may again.
struct DrainNode {
    NodeId node;
    bool draining = true;
};

// Only when no group has it as a member any more.
struct RemoveNode {
    NodeId node;
};

// What a group's leader has committed.
struct SetMembers {
    GroupId group;
    Members members;
};

// Precondition of the operator: `version` is the newest one plus 1, else somebody else was faster.
struct PutRules {
    RuleVersion rules;
};

// `base`: nothing is done (kStale) unless this version is the active one, or `version` is already.
struct ActivateRules {
    std::uint64_t version = 0;
    std::optional<std::uint64_t> base{};
};

// `expected`: the revision of the document that is replaced; 0: there must be none; kAnyDocument:
// whatever is there. With another one nothing is done (kStale), but a put of the text that is there
// is done already.
inline constexpr std::uint64_t kAnyDocument = ~std::uint64_t{0};
struct PutDocument {
    std::string kind;
    std::string name;
    std::uint64_t expected = kAnyDocument;
    std::string text;
};

// One that is not there is deleted already.
struct DeleteDocument {
    std::string kind;
    std::string name;
    std::uint64_t expected = kAnyDocument;
};

// A level is first required of every member's program, and comes into force when every member has
// written that into its data directory (cluster/members/upgrade.h). Levels never fall.
struct RaiseLevel {
    std::uint32_t level = 0;
    bool in_force = false;
    bool operator==(const RaiseLevel&) const = default;
};

// Replaces the files of a version by the same ones under another seal.
struct ResealRules {
    std::uint64_t version = 0;
    std::vector<RuleFile> files;
};

// Sets split until there are so many. With the number that is wanted already, only the limit
// changes.
struct Grow {
    std::uint32_t sets = 0;
    std::uint64_t bytes_per_s = 0;  // 0: no limit
    GroupId hot{};                  // as in Growth; an operator names none
};

// No more splits begin, and the one under way is given up unless the parent has divided.
struct CancelGrowth {};

// Every group gets so many voters, as far as there are nodes. The number is odd and never falls.
struct RaiseVoters {
    std::uint32_t voters_per_set = 0;
};

// The control group's leader proposes the rest (cluster/members/split_coordinator.h).
struct BeginSplit {
    GroupId parent{};
    GroupId child{};
    NodeId founder{};
    std::vector<NodeId> voters{};
};

struct AdvanceSplit {
    enum class To : std::uint8_t {
        kGivingUp = 1,
        kAbandoned,  // Only on the parent's word, as the next.
        kDivided,
        kEnded,
    };
    GroupId child{};
    To to{};
    GiveUp why{};  // of kGivingUp
};

struct SetWeights {
    Weights weights{};
};

// Only the coordinator (cluster/campus) proposes the next two.

// Replaces Model::campus if that has the same revision. A second campus takes the sets of the cut.
struct SetCampus {
    Campus campus{};
};

// A second campus performs an encoded PutRules, ActivateRules, PutDocument or DeleteDocument of the
// first. A version of rules takes the place of its own and of the later ones that are not active.
struct Adopt {
    std::string command{};
};

// The control group's leader proposes what a node reports.
struct SetZone {
    NodeId node{};
    std::string zone{};
};

using Command = std::variant<CreateCluster, AddNode, UpdateNode, DrainNode, RemoveNode, SetMembers,
                             PutRules, ActivateRules, PutDocument, DeleteDocument, RaiseLevel,
                             ResealRules, Grow, CancelGrowth, RaiseVoters, BeginSplit, AdvanceSplit,
                             SetWeights, SetCampus, Adopt, SetZone>;

std::string encode(const Command& command);

// Returns nullopt on bytes that are no command this version knows, or with lists longer than
// model.h allows. Fields it does not know are kept in records that are stored (`extra`) and skipped
// elsewhere. Other limits are apply's.
std::optional<Command> decode_command(std::string_view bytes);

}  // namespace causeway::control
