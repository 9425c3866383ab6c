// See machine.h.
#include "cluster/control/machine.h"

#include <algorithm>
#include <set>
#include <tuple>
#include <utility>

#include "cluster/control/campus.h"
#include "cluster/control/folder_rules.h"
#include "cluster/control/growth.h"
#include "core/base/check.h"
#include "core/base/seeded_bug.h"

namespace causeway::control {
namespace {

Outcome refuse(Code code) { return {.code = code, .node = {}, .version = 0}; }

// A log holds entries of the released levels 0, 5, 12 and 21, and each is replayed as it was first
// applied. Below level 12 there are no sealed rules, no growth and no second campus, and all nodes
// count as core nodes.
bool replays_below_level_12(const Model& model) { return model.level < 12; }

// Below level 21 nodes have no zones, and rules and the book of alarms have smaller limits.
bool replays_below_level_21(const Model& model) { return model.level < 21; }

bool sound_name(std::string_view name) {
    return !name.empty() && name.size() <= kNameBytesMax &&
           std::all_of(name.begin(), name.end(), [](unsigned char c) { return c > ' '; });
}

bool sound(const NewNode& node) {
    return node.uuid.size() == kUuidBytes && sound_name(node.name) && !node.address.empty() &&
           node.address.size() <= kAddressBytesMax && (node.roles.gateway || node.roles.core) &&
           node.extra.size() <= kExtraBytesMax;
}

bool sound(const Members& members) {
    std::set<NodeId> seen(members.voters.begin(), members.voters.end());
    seen.insert(members.learners.begin(), members.learners.end());
    return !members.voters.empty() && members.voters.size() <= kVotersMax + 1 &&
           seen.size() == members.voters.size() + members.learners.size() &&
           seen.size() <= kMembersMax;
}

std::size_t bytes_of(const RuleVersion& rules) {
    std::size_t bytes = rules.author.size() + rules.comment.size() + rules.extra.size();
    for (const RuleFile& file : rules.files) {
        bytes += file.name.size() + file.text.size();
    }
    return bytes;
}

bool sound(const RuleVersion& rules, const Model& model) {
    if (replays_below_level_21(model) &&
        (rules.files.size() > kEarlierRuleFilesMax || bytes_of(rules) > kEarlierRuleBytesMax)) {
        return false;
    }
    std::set<std::string_view> names;
    const bool files = std::all_of(rules.files.begin(), rules.files.end(), [&](const auto& file) {
        return !file.name.empty() && file.name.size() <= kAddressBytesMax &&
               names.insert(file.name).second;
    });
    return files && rules.version > 0 && rules.author.size() <= kNameBytesMax &&
           rules.comment.size() <= kCommentBytesMax && rules.extra.size() <= kExtraBytesMax &&
           bytes_of(rules) <= kRuleBytesMax;
}

Node make_node(NodeId id, const NewNode& node) {
    return {.id = id,
            .uuid = node.uuid,
            .name = node.name,
            .address = node.address,
            .roles = node.roles,
            .draining = false,
            .extra = node.extra};
}

template <typename Nodes>
auto find_uuid(const Nodes& nodes, std::string_view uuid) {
    return std::find_if(nodes.begin(), nodes.end(),
                        [&](const auto& item) { return item.second.uuid == uuid; });
}

// A node that joins again does not count twice, but may have taken up the role core.
Code room_for(const NewNode& wanted, const Model& model) {
    std::size_t others = 0;
    std::size_t cores = 0;
    for (const auto& [id, node] : model.nodes) {
        if (node.uuid != wanted.uuid) {
            ++others;
            cores += node.roles.core ? 1 : 0;
        }
    }
    if (replays_below_level_12(model)) {
        return others < kCoreNodesMax ? Code::kOk : Code::kTooMany;
    }
    if (others >= kNodesMax) {
        return Code::kTooManyNodes;
    }
    return wanted.roles.core && cores >= kCoreNodesMax ? Code::kTooManyCoreNodes : Code::kOk;
}

// The logs go on otherwise than the other campus has them. The sets still know their coordinators.
void forget_other_campus(Campus& campus) {
    campus = {.revision = campus.revision, .coordinator = campus.coordinator};
}

}  // namespace

std::string_view text_of(Code code) {
    switch (code) {
        case Code::kOk:
            return "ok";
        case Code::kInvalid:
            return "not a valid command, or beyond a limit";
        case Code::kNotCreated:
            return "the cluster is not created yet";
        case Code::kAlreadyCreated:
            return "there is a cluster already, with another id or shape";
        case Code::kNameTaken:
            return "another node has this name; remove it first";
        case Code::kNodeRemoved:
            return "this node was removed; start it with an empty data directory";
        case Code::kUnknownNode:
            return "no such node";
        case Code::kUnknownGroup:
            return "no such set";
        case Code::kStillMember:
            return "the node still holds replicas; drain it first";
        case Code::kLastNode:
            return "no other node could hold its replicas";
        case Code::kTooMany:
            return "the cluster has as many of these as it can";
        case Code::kUnknownVersion:
            return "no such version; it may be too old";
        case Code::kStale:
            return "something newer is there; read it and try again";
        case Code::kTooManyNodes:
            return "the cluster has 512 nodes and can have no more; remove one first";
        case Code::kTooManyCoreNodes:
            return "the cluster has 64 nodes with the role core and can have no more; remove one "
                   "first, or give this node only the role gateway";
        case Code::kUpgrading:
            return "an upgrade is finishing; `causeway cluster status` says what it waits for";
        case Code::kGrowing:
            return "the cluster is growing already; wait for that, or end it with `causeway "
                   "cluster grow --cancel`";
        case Code::kFewerSets:
            return "sets never merge; to shrink the cluster, run `causeway cluster remove` for a "
                   "node";
        case Code::kTooManySets:
            return "a cluster has at most 256 sets; ask for fewer";
        case Code::kNoSetIds:
            return "each try of a split uses up one of 4,095 ids, and too few are left; ask for "
                   "fewer sets";
        case Code::kBadVoters:
            return "the number of replicas can only be raised, to 3, 5 or 7";
        case Code::kStandby:
            return "this campus does not serve, so ask the other one; `causeway campus status` "
                   "shows both";
    }
    return "";
}

const Node* find_node(const Model& model, std::string_view name) {
    const auto found = std::find_if(model.nodes.begin(), model.nodes.end(),
                                    [&](const auto& item) { return item.second.name == name; });
    return found == model.nodes.end() ? nullptr : &found->second;
}

const RuleVersion* find_rules(const Model& model, std::uint64_t version) {
    const auto found = std::find_if(model.rules.begin(), model.rules.end(),
                                    [&](const auto& rules) { return rules.version == version; });
    return found == model.rules.end() ? nullptr : &*found;
}

bool was_always_alone(const Model& model) { return model.next_node == NodeId(2); }

// The name with which a cluster is created has no space.
std::string handshake_id(const Model& model, std::string_view name) {
    const std::size_t space = model.cluster_id.rfind(' ');
    return std::string(name) + (space == std::string::npos ? "" : model.cluster_id.substr(space));
}

template <typename OfGrowth>
Outcome Machine::on(const OfGrowth& command) {
    const Code code =
        replays_below_level_12(model_) ? Code::kUpgrading : apply_growth(command, model_);
    return {.code = code, .node = {}, .version = 0};
}

Outcome Machine::apply(Index index, std::string_view command) {
    advance(index);
    const auto decoded = decode_command(command);
    if (!decoded) {
        return refuse(Code::kInvalid);
    }
    if (model_.cluster_id.empty() && !std::holds_alternative<CreateCluster>(*decoded)) {
        return refuse(Code::kNotCreated);
    }
    if (!serves(model_.campus) && changes_copied_content(*decoded)) {
        return refuse(Code::kStandby);
    }
    return std::visit([&](const auto& known) { return on(known); }, *decoded);
}

void Machine::advance(Index index) {
    CW_CHECK(index > model_.applied, "entries are applied in order, each once");
    model_.applied = index;
}

void Machine::forget_cluster() {
    model_.cluster_id.clear();
    model_.next_node = NodeId(1);
    model_.nodes.clear();
    model_.removed.clear();
    model_.groups.clear();
    model_.growth = {.splits = model_.growth.splits, .last_child = model_.growth.last_child};
    forget_other_campus(model_.campus);
}

void Machine::take_layout(const SlotMap& slots, GroupId last_id) {
    const std::vector<GroupId> sets = slots.sets();
    const std::uint32_t founded_with = founding_sets(model_);
    model_.slots = slots;
    model_.sets = static_cast<std::uint32_t>(sets.size());
    model_.growth.splits = model_.sets - founded_with;
    model_.growth.split = {};
    if (const GroupId last = std::max(last_id, sets.back()); last.value() > founded_with) {
        model_.growth.last_child = std::max(model_.growth.last_child, last);
    }
    const auto is_gone = [&slots](const auto& one) {
        return one.first && slots.count(one.first) == 0;
    };
    std::erase_if(model_.groups, is_gone);
    std::erase_if(model_.weights, is_gone);
    for (const GroupId set : sets) {
        model_.groups.try_emplace(set);
    }
}

void Machine::refound(const Refounding& how) {
    advance(model_.applied.next());
    model_.cluster_id = how.cluster + " " + how.node.uuid;
    model_.voters_per_set = how.voters_per_set;
    for (const auto& [id, node] : model_.nodes) {
        note_removed(node);
    }
    model_.nodes = {{how.id, make_node(how.id, how.node)}};
    model_.next_node =
        NodeId(std::max(model_.next_node, how.id.next()).value() + how.skipped_nodes);
    for (auto& [group, members] : model_.groups) {
        members = {};
    }
    stop_growth(GiveUp::kRecovered, model_.growth);
    how.promoted_to ? apply_forced_promotion(*how.promoted_to, how.era, model_.campus)
                    : forget_other_campus(model_.campus);
    model_.documents_revision += how.skipped_revisions;
    on(RaiseLevel{how.level, true});
}

void Machine::note_removed(const Node& node) {
    model_.removed.push_back({node.uuid, node.id});
    if (model_.removed.size() > kRemovedNodesMax) {
        model_.removed.erase(model_.removed.begin());
    }
}

bool Machine::is_created_by(const CreateCluster& command) const {
    return model_.cluster_id == command.cluster_id && founding_sets(model_) == command.sets &&
           model_.voters_per_set == command.voters_per_set;
}

Outcome Machine::on(const CreateCluster& command) {
    if (!model_.cluster_id.empty()) {
        return refuse(is_created_by(command) ? Code::kOk : Code::kAlreadyCreated);
    }
    std::set<std::string_view> uuids;
    std::set<std::string_view> names;
    bool core = false;
    for (const NewNode& node : command.founders) {
        if (!sound(node) || !uuids.insert(node.uuid).second || !names.insert(node.name).second) {
            return refuse(Code::kInvalid);
        }
        core = core || node.roles.core;
    }
    if (!sound_name(command.cluster_id) || command.sets == 0 || command.sets > kSetsMax ||
        command.voters_per_set % 2 == 0 || command.voters_per_set > kVotersMax || !core) {
        return refuse(Code::kInvalid);
    }
    if (model_.sets == 0) {  // else it was restored, and has the level of its backup
        model_.level = model_.level_required = command.level;
    }
    model_.cluster_id = command.cluster_id;
    model_.voters_per_set = command.voters_per_set;
    if (model_.growth.splits == 0) {
        model_.sets = command.sets;
        model_.slots = SlotMap::even(kControlGroup.next(), command.sets);
    }
    model_.groups[kControlGroup];
    for (const GroupId set : model_.slots.sets()) {
        model_.groups[set];
    }
    for (const NewNode& node : command.founders) {
        model_.nodes.emplace(model_.next_node, make_node(model_.next_node, node));
        model_.next_node = model_.next_node.next();
    }
    return {};
}

Outcome Machine::on(const AddNode& command) {
    const NewNode& wanted = command.node;
    if (!sound(wanted)) {
        return refuse(Code::kInvalid);
    }
    const bool removed =
        std::any_of(model_.removed.begin(), model_.removed.end(),
                    [&](const RemovedNode& node) { return node.uuid == wanted.uuid; });
    if (removed) {
        return refuse(Code::kNodeRemoved);
    }
    const Node* holder = find_node(model_, wanted.name);
    if (holder != nullptr && holder->uuid != wanted.uuid) {
        return refuse(Code::kNameTaken);
    }
    if (const Code full = room_for(wanted, model_); full != Code::kOk) {
        return refuse(full);
    }
    const auto known = find_uuid(model_.nodes, wanted.uuid);
    if (known != model_.nodes.end()) {
        const NodeId id = known->first;
        Node& node = model_.nodes.at(id);
        const Node before = std::exchange(node, make_node(id, wanted));
        node.draining = before.draining;
        node.zone = before.zone;
        return {.code = Code::kOk, .node = id, .version = 0};
    }
    const NodeId id =
        CAUSEWAY_BUG(kNodeNumberUsedAgain) ? model_.nodes.rbegin()->first.next() : model_.next_node;
    model_.next_node = id.next();
    model_.nodes.emplace(id, make_node(id, wanted));
    return {.code = Code::kOk, .node = id, .version = 0};
}

Outcome Machine::on(const UpdateNode& command) {
    const auto found = model_.nodes.find(command.node);
    if (found == model_.nodes.end()) {
        return refuse(Code::kUnknownNode);
    }
    if (command.address.empty() || command.address.size() > kAddressBytesMax) {
        return refuse(Code::kInvalid);
    }
    found->second.address = command.address;
    found->second.boot = std::max(found->second.boot, command.boot);
    return {};
}

Outcome Machine::on(const SetZone& command) {
    const auto found = model_.nodes.find(command.node);
    if (replays_below_level_21(model_) || !(command.zone.empty() || sound_name(command.zone))) {
        return refuse(Code::kInvalid);
    }
    if (found == model_.nodes.end()) {
        return refuse(Code::kUnknownNode);
    }
    found->second.zone = command.zone;
    return {};
}

Outcome Machine::on(const DrainNode& command) {
    const auto found = model_.nodes.find(command.node);
    if (found == model_.nodes.end()) {
        return refuse(Code::kUnknownNode);
    }
    const bool others = std::any_of(model_.nodes.begin(), model_.nodes.end(), [&](const auto& n) {
        return n.first != command.node && n.second.roles.core && !n.second.draining;
    });
    if (command.draining && !others) {
        return refuse(Code::kLastNode);
    }
    found->second.draining = command.draining;
    return {};
}

bool Machine::is_member(NodeId node) const {
    return std::any_of(model_.groups.begin(), model_.groups.end(), [&](const auto& group) {
        const auto& [voters, learners] = std::tie(group.second.voters, group.second.learners);
        return std::count(voters.begin(), voters.end(), node) > 0 ||
               std::count(learners.begin(), learners.end(), node) > 0;
    });
}

Outcome Machine::on(const RemoveNode& command) {
    const auto found = model_.nodes.find(command.node);
    if (found == model_.nodes.end()) {
        const bool before =
            std::any_of(model_.removed.begin(), model_.removed.end(),
                        [&](const RemovedNode& node) { return node.id == command.node; });
        return refuse(before ? Code::kOk : Code::kUnknownNode);
    }
    if (is_member(command.node) && !CAUSEWAY_BUG(kRemoveNodeThatVotes)) {
        return refuse(Code::kStillMember);
    }
    note_removed(found->second);
    model_.nodes.erase(found);
    return {};
}

// Reports come from whoever leads the group, so two may cross: the later configuration stands.
Outcome Machine::on(const SetMembers& command) {
    const auto found = model_.groups.find(command.group);
    if (found == model_.groups.end()) {
        return refuse(Code::kUnknownGroup);
    }
    if (!sound(command.members)) {
        return refuse(Code::kInvalid);
    }
    const auto is_known = [&](NodeId id) { return model_.nodes.contains(id); };
    if (!std::all_of(command.members.voters.begin(), command.members.voters.end(), is_known) ||
        !std::all_of(command.members.learners.begin(), command.members.learners.end(), is_known)) {
        return refuse(Code::kUnknownNode);
    }
    Members& known = found->second;
    if (known == command.members) {
        return {};
    }
    if (!known.voters.empty() && command.members.at <= known.at) {
        return refuse(Code::kStale);
    }
    known = command.members;
    return {};
}

Outcome Machine::on(const PutRules& command) {
    if (!sound(command.rules, model_)) {
        return refuse(Code::kInvalid);
    }
    const std::uint64_t newest = model_.rules.empty() ? 0 : model_.rules.back().version;
    if (!model_.rules.empty() && model_.rules.back() == command.rules) {
        return {.code = Code::kOk, .node = {}, .version = newest};
    }
    if (command.rules.version != newest + 1) {
        return {.code = Code::kStale, .node = {}, .version = newest};
    }
    model_.rules.push_back(command.rules);
    trim_rules();
    return {.code = Code::kOk, .node = {}, .version = command.rules.version};
}

// The newest and the active version are always kept.
void Machine::trim_rules() {
    std::size_t bytes = 0;
    for (const RuleVersion& rules : model_.rules) {
        bytes += bytes_of(rules);
    }
    for (auto oldest = model_.rules.begin(); oldest + 1 < model_.rules.end();) {
        if (model_.rules.size() <= kRuleVersionsMax && bytes <= kRuleBytesAllMax) {
            return;
        }
        if (oldest->version == model_.active_rules) {
            ++oldest;
            continue;
        }
        bytes -= bytes_of(*oldest);
        oldest = model_.rules.erase(oldest);
    }
}

// No version is dropped for the few bytes by which a seal grows.
Outcome Machine::on(const ResealRules& command) {
    if (replays_below_level_12(model_)) {
        return refuse(Code::kInvalid);
    }
    for (RuleVersion& held : model_.rules) {
        if (held.version == command.version) {
            RuleVersion again = held;
            again.files = command.files;
            if (again.files.size() != held.files.size() || !sound(again, model_)) {
                return refuse(Code::kInvalid);
            }
            held = std::move(again);
            return {};
        }
    }
    return refuse(Code::kUnknownVersion);
}

Outcome Machine::on(const ActivateRules& command) {
    const bool to_folders = command.version == 0 && model_.level >= kLevelOfFolderRules;
    if (!to_folders && find_rules(model_, command.version) == nullptr) {
        return refuse(Code::kUnknownVersion);
    }
    const std::uint64_t active = model_.active_rules;
    if (command.base && *command.base != active && command.version != active) {
        return {.code = Code::kStale, .node = {}, .version = active};
    }
    model_.active_rules = command.version;
    return {.code = Code::kOk, .node = {}, .version = command.version};
}

Outcome Machine::on(const PutDocument& command) {
    const bool large = command.kind == "alarms" && !replays_below_level_21(model_);
    if (!sound_name(command.kind) || !sound_name(command.name) ||
        command.text.size() > (large ? kAlarmBookBytesMax : kDocumentBytesMax)) {
        return refuse(Code::kInvalid);
    }
    const auto found = model_.documents.find({command.kind, command.name});
    const bool there = found != model_.documents.end();
    const std::uint64_t revision = there ? found->second.revision : 0;
    if (there && found->second.text == command.text) {
        return {.code = Code::kOk, .node = {}, .version = revision};
    }
    if (command.expected != kAnyDocument && command.expected != revision) {
        return {.code = Code::kStale, .node = {}, .version = revision};
    }
    std::size_t bytes = command.text.size();
    for (const auto& [key, document] : model_.documents) {
        bytes += document.text.size();
    }
    bytes -= there ? found->second.text.size() : 0;
    if ((!there && model_.documents.size() >= kDocumentsMax) || bytes > kDocumentBytesAllMax) {
        return refuse(Code::kTooMany);
    }
    Document& document = model_.documents[{command.kind, command.name}];
    document.kind = command.kind;
    document.name = command.name;
    document.text = command.text;
    document.revision = ++model_.documents_revision;
    return {.code = Code::kOk, .node = {}, .version = document.revision};
}

Outcome Machine::on(const DeleteDocument& command) {
    const auto found = model_.documents.find({command.kind, command.name});
    if (found == model_.documents.end()) {
        return {};
    }
    if (command.expected != kAnyDocument && command.expected != found->second.revision) {
        return {.code = Code::kStale, .node = {}, .version = found->second.revision};
    }
    model_.documents.erase({command.kind, command.name});
    ++model_.documents_revision;
    return {};
}

Outcome Machine::on(const SetCampus& command) {
    return refuse(replays_below_level_12(model_) ? Code::kInvalid
                                                 : set_campus(command.campus, model_));
}

Outcome Machine::on(const Adopt& command) {
    const auto inner = decode_command(command.command);
    if (model_.campus.role != CampusRole::kSecond || !inner) {
        return refuse(Code::kInvalid);
    }
    if (const auto* put = std::get_if<PutRules>(&*inner);
        put != nullptr && sound(put->rules, model_)) {
        adopt(put->rules);
        return {};
    }
    if (const auto* activate = std::get_if<ActivateRules>(&*inner)) {
        return on(*activate);
    }
    if (const auto* erased = std::get_if<DeleteDocument>(&*inner)) {
        return on(*erased);
    }
    const auto* put = std::get_if<PutDocument>(&*inner);
    return put != nullptr ? on(*put) : refuse(Code::kInvalid);
}

void Machine::adopt(const RuleVersion& rules) {
    std::erase_if(model_.rules, [&](const RuleVersion& held) {
        return held.version == rules.version ||
               (held.version > rules.version && held.version != model_.active_rules);
    });
    model_.rules.insert(
        std::ranges::upper_bound(model_.rules, rules.version, {}, &RuleVersion::version), rules);
    trim_rules();
}

Outcome Machine::on(const RaiseLevel& command) {
    model_.level_required = std::max(model_.level_required, command.level);
    if (command.in_force) {
        model_.level = std::max(model_.level, command.level);
    }
    return {};
}

}  // namespace causeway::control
