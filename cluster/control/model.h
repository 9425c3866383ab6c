// What the control group knows of the cluster: its nodes, its sets and who holds them, who owns
// each slot, the rule files in their versions, and named documents. Plain data;
// everything is bounded, so that the whole of it is one snapshot value. Changed by Machine
// (machine.h) only; read by placement, the nodes and the API from copies.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "cluster/control/documents.h"
#include "core/base/tagged.h"
#include "core/base/time.h"
#include "core/message/slots.h"

namespace causeway::control {

// The control group itself; the founding sets are groups 1, 2, 3 …, and later ids may have gaps.
inline constexpr GroupId kControlGroup{0};

inline constexpr std::size_t kNodesMax = 512;
inline constexpr std::size_t kCoreNodesMax = 64;  // Those that may hold replicas.
inline constexpr std::uint32_t kSetsMax = 256;
inline constexpr std::uint32_t kSetIdMax = 4'095;  // A producer's id has 12 bits for its set.
// Each try of a split uses up an id, so growth ends when so many in a row were given up.
inline constexpr std::uint32_t kFailedTriesMax = 10;
inline constexpr std::uint32_t kWeightMax = 32;
inline constexpr std::uint32_t kVotersMax = 7;
inline constexpr std::size_t kMembersMax = 16;  // Voters and learners of one group.
inline constexpr std::size_t kNameBytesMax = 64;
inline constexpr std::size_t kAddressBytesMax = 256;
inline constexpr std::size_t kUuidBytes = 16;
inline constexpr std::size_t kRemovedNodesMax = 256;  // Remembered; the oldest are forgotten.
// One version fits one log entry; all versions together fit one snapshot.
inline constexpr std::size_t kRuleFilesMax = 1'000;
inline constexpr std::size_t kRuleBytesMax = 1U << 20;
// The same when an entry from before level 21 is replayed.
inline constexpr std::size_t kEarlierRuleFilesMax = 64;
inline constexpr std::size_t kEarlierRuleBytesMax = 512U << 10;
inline constexpr std::size_t kRuleVersionsMax = 16;
inline constexpr std::size_t kRuleBytesAllMax = 4U << 20;
inline constexpr std::size_t kCommentBytesMax = 1024;
// Documents are few and small: products, tokens, bans. Devices are records of the sets.
inline constexpr std::size_t kDocumentsMax = 8'192;
inline constexpr std::size_t kDocumentBytesMax = 64U << 10;
// The book of alarms may be larger than other documents.
inline constexpr std::size_t kAlarmBookBytesMax = 256U << 10;
inline constexpr std::size_t kDocumentBytesAllMax = 6U << 20;
// Fields of a newer version that this one keeps without understanding them, per record.
inline constexpr std::size_t kExtraBytesMax = 1024;
inline constexpr std::size_t kSnapshotBytesMax = 16U << 20;

struct Roles {
    bool gateway = false;
    bool core = false;
    bool operator==(const Roles&) const = default;
};

struct Node {
    NodeId id;         // Given at the join, never used again.
    std::string uuid;  // Of the data directory: a wiped disk has another.
    std::string name;  // Unique among the nodes that are there.
    std::string address;
    Roles roles;
    bool draining = false;
    std::uint64_t boot = 0;  // The last start whose word about the address was heard.
    std::string extra;
    std::string zone{};  // As it last reported it; empty: it has none.
    bool operator==(const Node&) const = default;
};

// Who holds a group, as its last committed configuration says.
struct Members {
    Index at;  // Of that configuration in the group's own log.
    std::vector<NodeId> voters;
    std::vector<NodeId> learners;
    bool operator==(const Members&) const = default;
};

struct RuleFile {
    std::string name;
    std::string text;
    bool operator==(const RuleFile&) const = default;
};

struct RuleVersion {
    std::uint64_t version = 0;  // 1, 2, 3 …
    std::vector<RuleFile> files;
    std::string author;
    std::string comment;
    std::uint64_t at_ms = 0;  // Wall clock of who put it.
    std::string extra;
    bool operator==(const RuleVersion&) const = default;
};

struct RemovedNode {
    std::string uuid;
    NodeId id;
    bool operator==(const RemovedNode&) const = default;
};

// Why a try of a split is given up. The numbers are stored.
enum class GiveUp : std::uint8_t {
    kNone = 0,
    kCancelled,
    kDiskFull,
    kNodeGone,
    kNodeDrained,
    kStalled,  // The child was not made, or does not catch up with its parent.
    kRecovered,
};

// The split that is under way (docs/decisions/0051-splits.md).
struct Splitting {
    GroupId parent{};
    GroupId child{};               // 0: there is none. It is in Model::groups from the beginning.
    NodeId founder{};              // The only node that may found the child.
    std::vector<NodeId> voters{};  // Those the child gets, ascending; the founder is one.
    Index begun{};                 // In the control group's log.
    bool divided = false;          // Model::sets and Model::slots have the child.
    GiveUp giving_up{};            // The parent is told to abandon it, and may have divided first.
    bool operator==(const Splitting&) const = default;
};

struct Growth {
    std::uint32_t wanted = 0;       // Sets split until there are so many; 0: no more are wanted.
    std::uint64_t bytes_per_s = 0;  // The limit for each copy to a child; 0: there is none.
    GroupId hot{};                  // This set splits next, and the hub itself has decided so.
    std::uint32_t splits = 0;       // That have divided since the founding.
    GroupId last_child{};           // Of any try.
    Splitting split{};
    GiveUp gave_up{};  // The last try, and how many in a row. A division or a request clears both.
    std::uint32_t failed_tries = 0;
    bool operator==(const Growth&) const = default;
};

// What placement counts a set as, by its load and size. A set that is not named weighs 1.
using Weights = std::map<GroupId, std::uint32_t>;

// The numbers of both are stored.
enum class CampusRole : std::uint8_t {
    kAlone = 0,  // It serves, and no other campus follows it.
    kFirst,      // It serves.
    kSealed,     // It has ceased to, and does not follow.
    kSecond,     // It follows the other campus.
    kPromoting,  // Its sets are about to serve.
};
enum class SealCause : std::uint8_t {
    kSwitch = 0,
    kSuperseded,  // The other campus serves in a later generation.
    kFollow,      // An operator has told it to follow.
};

struct SetInCut {
    GroupId set{};
    Index index{};  // The last entry that is in the cut.
    Slot first_slot{};
    Index base{};                   // As in CampusStatus.
    NodeId node{};                  // It has the entries.
    std::uint64_t entry_bytes = 0;  // The mean of the latest ones.
    bool operator==(const SetInCut&) const = default;
};

// All sets of a campus at one instant.
struct CampusCut {
    std::string campus{};  // Whose logs the indexes are of.
    std::uint64_t era = 0;
    std::uint64_t generation = 0;
    std::uint64_t at_ms = 0;       // By the wall clock there.
    std::uint64_t seen_ms = 0;     // The same instant, or an earlier one, by the wall clock here.
    std::vector<SetInCut> sets{};  // Ascending. None: there is no cut.
    GroupId last_child{};          // As in Growth.
    bool operator==(const CampusCut&) const = default;
};

// A set that a split has added to the other campus, and that is in no recorded cut yet.
struct Newcomer {
    GroupId set{};
    NodeId founder{};  // The only node that may found it.
    bool operator==(const Newcomer&) const = default;
};

// See docs/decisions/0052-second-campus.md.
struct Campus {
    std::uint64_t revision = 0;
    std::uint64_t coordinator = 0;  // OrderNumber::coordinator
    CampusRole role = CampusRole::kAlone;
    SealCause cause = SealCause::kSwitch;
    // Of the era in which it serves, or has served last, or that it follows. Of two campuses that
    // serve, the one for which these three are less seals itself.
    std::uint64_t generation = 0;
    bool forced = false;
    std::uint64_t era = 0;
    std::string other{};        // The name of the other campus.
    std::string reference{};    // Where its devices connect.
    std::uint64_t follows = 0;  // The other's era.
    std::uint64_t refused = 0;  // A switch at the end of this era is never taken up.
    std::uint64_t grace_ms = 0;
    // What it would be promoted to: the last cut that all its sets hold, or where they are sealed.
    CampusCut cut{};
    // What it was last promoted to. Once it is superseded, what the other campus was promoted to.
    CampusCut origin{};
    std::vector<Newcomer> newcomers{};
    bool operator==(const Campus&) const = default;
};
inline bool serves(const Campus& campus) { return campus.role <= CampusRole::kFirst; }

struct Model {
    Index applied;
    // Empty: not created yet. It is the cluster's name, and after Machine::refound() a space and a
    // random word follow.
    std::string cluster_id;
    std::uint32_t sets = 0;  // That own slots now; slots.sets() names them.
    std::uint32_t voters_per_set = 0;
    NodeId next_node{1};
    std::map<NodeId, Node> nodes;
    std::vector<RemovedNode> removed;  // Oldest first.
    std::map<GroupId, Members> groups;
    SlotMap slots;
    std::vector<RuleVersion> rules;  // Ascending by version.
    std::uint64_t active_rules = 0;  // 0: none.
    Documents documents;
    std::uint64_t documents_revision = 0;  // of the last change of any
    // The level of behaviour in force (core/message/level.h), and the one that every member's
    // program must know. The second rises first; from then on there is no way back.
    std::uint32_t level = 0;
    std::uint32_t level_required = 0;
    Growth growth{};
    Weights weights{};
    Campus campus{};
    std::string extra;
    bool operator==(const Model&) const = default;
};

// nullptr: no such node, no such version.
const Node* find_node(const Model& model, std::string_view name);
const RuleVersion* find_rules(const Model& model, std::uint64_t version);

// How many sets the cluster began with, which is what `cluster.sets` says.
inline std::uint32_t founding_sets(const Model& model) { return model.sets - model.growth.splits; }
// The group is the child of the split under way, and owns no slots as far as the model knows.
inline bool is_mirror(const Model& model, GroupId group) {
    return group && group == model.growth.split.child && !model.growth.split.divided;
}
// No set has this id or will ever have it, so a replica of it may be erased. It stays true, and an
// old model is therefore enough.
inline bool is_abandoned(const Model& model, GroupId group) {
    return group && group <= model.growth.last_child && group != model.growth.split.child &&
           model.slots.count(group) == 0;
}
inline bool is_growing(const Model& model) {
    return model.growth.wanted != 0 || model.growth.split.child;
}
// The lowest id that a child may get.
GroupId next_set(const Model& model);
std::uint32_t weight_of(const Model& model, GroupId group);

// The cluster was founded by one node, and no other has ever joined it.
bool was_always_alone(const Model& model);
// What a node whose configuration calls this cluster `name` says of it in its handshakes. It tells
// a refounded cluster from the one that it came of.
std::string handshake_id(const Model& model, std::string_view name);

}  // namespace causeway::control
