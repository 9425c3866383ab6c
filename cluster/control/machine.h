// The state machine of the control group (Raft group 0): commands in, one Model out. Every replica
// applies the same commands in the same order and so has the same model and the same outcomes; what
// is decided here was decided by a majority. The replica of group 0 owns it, on the thread that
// applies; others read copies of the model. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "cluster/control/command.h"
#include "cluster/control/model.h"

namespace causeway::control {

enum class Code : std::uint8_t {
    kOk = 0,
    kInvalid,         // No command, or one beyond the limits of model.h.
    kNotCreated,      // There is no cluster yet.
    kAlreadyCreated,  // There is one, with another id or shape.
    kNameTaken,       // Another node has the name: remove it first.
    kNodeRemoved,     // A node with this uuid was removed: it needs an empty data directory.
    kUnknownNode,
    kUnknownGroup,
    kStillMember,  // The node holds replicas: drain it first.
    kLastNode,     // No other node could hold what it holds.
    kTooMany,      // A limit of the whole: nodes, documents.
    kUnknownVersion,
    kStale,         // Somebody else was faster: read again, decide again.
    kTooManyNodes,
    kTooManyCoreNodes,
    kUpgrading,
    kGrowing,    // To another number of sets.
    kFewerSets,
    kTooManySets,
    kNoSetIds,
    kBadVoters,
    kStandby,  // The other campus serves.
};

// One line for a person.
std::string_view text_of(Code code);

struct Outcome {
    Code code = Code::kOk;
    NodeId node;  // AddNode
    // PutRules, ActivateRules: the newest, the active one. PutDocument: its revision.
    std::uint64_t version = 0;
    bool operator==(const Outcome&) const = default;
};

// How one node becomes a new cluster with what its old one knew.
struct Refounding {
    NodeId id;
    NewNode node;  // It has a new uuid, which also becomes part of the cluster's id.
    std::string cluster;
    std::uint32_t voters_per_set = 3;
    std::uint32_t level = 0;  // It is in force, unless a higher one is.
    // So many numbers of nodes and revisions of documents are left out.
    std::uint64_t skipped_nodes = 0;
    std::uint64_t skipped_revisions = 0;
    // Of a campus that did not serve: it is promoted by force to this cut, in the era `era`.
    std::optional<CampusCut> promoted_to{};
    std::uint64_t era = 0;
};

class Machine {
public:
    // Effect: applies one command; anything but kOk leaves the model as it is, except for
    // `applied`. Precondition: index is above model().applied.
    Outcome apply(Index index, std::string_view command);

    // Effect: the entry at `index` was no command.
    void advance(Index index);

    [[nodiscard]] const Model& model() const { return model_; }

    // The whole state, at most kSnapshotBytesMax.
    [[nodiscard]] std::string snapshot() const;
    // Effect: replaces the state. False: damaged, or of a format this version does not read;
    // nothing is changed.
    bool restore(std::string_view snapshot);
    // Effect: the cluster is not created yet, and has no nodes; rules, documents, slots and the
    // level stay, and growth and the ties to another campus end.
    // For a new cluster that begins with the backup of another.
    void forget_cluster();
    // Before that or refound(), where the sets are of another moment. Effect: the model has exactly
    // the sets of `slots` and no split, and no later child gets an id up to `last_id`.
    void take_layout(const SlotMap& slots, GroupId last_id);
    // Effect: in the place of the next entry, the cluster gets a new id and the node is its only
    // member. The data directories of all old members count as removed. Sets, rules and documents
    // stay, growth is cancelled, and no campus follows it unless it is promoted. Precondition: the
    // cluster is created.
    void refound(const Refounding& how);

private:
    Outcome on(const CreateCluster& command);
    Outcome on(const AddNode& command);
    Outcome on(const UpdateNode& command);
    Outcome on(const SetZone& command);
    Outcome on(const DrainNode& command);
    Outcome on(const RemoveNode& command);
    Outcome on(const SetMembers& command);
    Outcome on(const PutRules& command);
    Outcome on(const ActivateRules& command);
    Outcome on(const PutDocument& command);
    Outcome on(const DeleteDocument& command);
    Outcome on(const RaiseLevel& command);
    Outcome on(const ResealRules& command);
    Outcome on(const SetCampus& command);
    Outcome on(const Adopt& command);
    // Those of growth.h.
    template <typename OfGrowth>
    Outcome on(const OfGrowth& command);
    [[nodiscard]] bool is_member(NodeId node) const;
    [[nodiscard]] bool is_created_by(const CreateCluster& command) const;
    void note_removed(const Node& node);
    void trim_rules();
    void adopt(const RuleVersion& rules);

    Model model_;
};

}  // namespace causeway::control
