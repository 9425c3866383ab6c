// The descriptions (archives.h) of the control group's commands and snapshot:
// docs/formats/control.md. Tags are for ever: a field that goes out of use leaves its number
// behind. For cluster/control, cluster/campus and test/formats only.
#pragma once

#include <string>
#include <string_view>
#include <utility>

#include "cluster/control/command.h"
#include "cluster/control/model.h"
#include "core/base/flat.h"

namespace causeway::control {

// --- records ------------------------------------------------------------------------------------

// A NewNode's unknown fields become part of its Node, so the two share their tags.
void new_node_fields(auto& a, auto& v) {
    a.field(1, "uuid (16 bytes)", v.uuid);
    a.field(2, "name", v.name);
    a.field(3, "address", v.address);
    a.field(4, "gateway", v.roles.gateway);
    a.field(5, "core", v.roles.core);
}

void fields(auto& a, flat::Is<NewNode> auto& v) {
    new_node_fields(a, v);
    a.unknown(v.extra);
}

void fields(auto& a, flat::Is<Node> auto& v) {
    new_node_fields(a, v);
    a.field(6, "id", v.id);
    a.field(7, "draining", v.draining);
    a.unless_zero(8, "last start whose word about the address was heard", v.boot);
    a.since(15, !v.zone.empty(), [&] { a.field(9, "zone", v.zone); });
    a.unknown(v.extra);
}

void fields(auto& a, flat::Is<RemovedNode> auto& v) {
    a.field(1, "uuid", v.uuid);
    a.field(2, "id", v.id);
}

void fields(auto& a, flat::Is<Members> auto& v) {
    a.field(1, "index of the configuration in the group's log", v.at);
    a.repeated(2, "voter", v.voters, kMembersMax);
    a.repeated(3, "learner", v.learners, kMembersMax);
}

// Describes an entry of Model::groups.
template <typename Group>
    requires flat::Is<typename Group::second_type, Members>
void fields(auto& a, Group& v) {
    a.field(1, "id", v.first);
    a.field(2, "members", v.second);
}

void fields(auto& a, flat::Is<RuleFile> auto& v) {
    a.field(1, "name", v.name);
    a.field(2, "text", v.text);
}

void fields(auto& a, flat::Is<RuleVersion> auto& v) {
    a.field(1, "version", v.version);
    a.repeated(2, "rule file", v.files, kRuleFilesMax);
    a.field(3, "author", v.author);
    a.field(4, "comment", v.comment);
    a.field(5, "wall clock in ms", v.at_ms);
    a.unknown(v.extra);
}

void fields(auto& a, flat::Is<Document> auto& v) {
    a.field(1, "kind", v.kind);
    a.field(2, "name", v.name);
    a.field(3, "revision", v.revision);
    a.field(4, "text", v.text);
    a.unknown(v.extra);
}

void shared_split_fields(auto& a, auto& v) {
    a.field(1, "parent", v.parent);
    a.field(2, "child", v.child);
    a.field(3, "founder", v.founder);
    a.repeated(4, "voter of the child (ascending)", v.voters, kVotersMax);
}

void fields(auto& a, flat::Is<Splitting> auto& v) {
    shared_split_fields(a, v);
    a.field(5, "index at which it began", v.begun);
    a.field(6, "divided", v.divided);
    a.field(7, "reason for which it is being given up", v.giving_up);
}

void fields(auto& a, flat::Is<Growth> auto& v) {
    a.field(1, "sets wanted (0: no more)", v.wanted);
    a.field(2, "bytes a second (0: no limit)", v.bytes_per_s);
    a.field(3, "set that splits next (0: any)", v.hot);
    a.field(4, "splits since the founding", v.splits);
    a.field(5, "child of the last try", v.last_child);
    a.field(6, "split (child 0: none)", v.split);
    a.field(7, "reason for which the last try was given up", v.gave_up);
    a.field(8, "tries given up in a row", v.failed_tries);
}

// Describes an entry of Weights.
template <typename Weight>
    requires flat::Is<typename Weight::second_type, std::uint32_t>
void fields(auto& a, Weight& v) {
    a.field(1, "set", v.first);
    a.field(2, "weight (1 to 32)", v.second);
}

void fields(auto& a, flat::Is<SetInCut> auto& v) {
    a.field(1, "set", v.set);
    a.field(2, "last entry in the cut", v.index);
    a.field(3, "its first slot", v.first_slot);
    a.field(4, "entry that promoted it (0: none)", v.base);
    a.field(5, "node that has the entries", v.node);
    a.field(6, "mean bytes of an entry", v.entry_bytes);
}

void fields(auto& a, flat::Is<CampusCut> auto& v) {
    a.field(1, "campus of the logs", v.campus);
    a.field(2, "era", v.era);
    a.field(3, "generation", v.generation);
    a.field(4, "wall clock there, in ms", v.at_ms);
    a.field(5, "wall clock here, in ms", v.seen_ms);
    a.repeated(6, "set in a cut (ascending)", v.sets, kSetsMax);
    a.field(7, "child of the last try of a split", v.last_child);
}

void fields(auto& a, flat::Is<Newcomer> auto& v) {
    a.field(1, "set", v.set);
    a.field(2, "founder", v.founder);
}

void fields(auto& a, flat::Is<Campus> auto& v) {
    a.field(1, "revision", v.revision);
    a.field(2, "coordinator", v.coordinator);
    a.field(3, "role (0 alone, 1 first, 2 sealed, 3 second, 4 promoting)", v.role);
    a.field(4, "cause of the seal (0 switch, 1 superseded, 2 follow)", v.cause);
    a.field(5, "generation", v.generation);
    a.field(6, "forced", v.forced);
    a.field(7, "era", v.era);
    a.field(8, "other campus", v.other);
    a.field(9, "its server reference", v.reference);
    a.field(10, "era that is followed", v.follows);
    a.field(11, "era whose switch is refused", v.refused);
    a.field(12, "grace in ms", v.grace_ms);
    a.field(13, "cut", v.cut);
    a.field(14, "cut of the origin", v.origin);
    a.repeated(15, "newcomer", v.newcomers, kSetsMax);
}

// --- the snapshot -------------------------------------------------------------------------------

std::string encode_slots(const SlotMap& slots);
bool decode_slots(std::string_view bytes, SlotMap& out);

void fields(auto& a, flat::Is<Model> auto& v) {
    a.field(1, "applied index", v.applied);
    a.field(2, "cluster id", v.cluster_id);
    a.field(3, "sets", v.sets);
    a.field(4, "voters per set", v.voters_per_set);
    a.field(5, "next node id", v.next_node);
    a.values(6, "node", v.nodes, kNodesMax, [](const Node& node) { return node.id; });
    a.repeated(7, "removed node (oldest first)", v.removed, kRemovedNodesMax);
    a.entries(8, "group", v.groups, kSetsMax + 1);
    a.embedded(9, "owner of each of the 1,024 slots, as varints", v.slots, encode_slots,
               decode_slots);
    a.repeated(10, "rule version (ascending)", v.rules, kRuleVersionsMax + 1);
    a.field(11, "active rule version (0: none)", v.active_rules);
    // 12 is reserved: released programs would read it as a queue.
    a.values(13, "document", v.documents, kDocumentsMax,
             [](const Document& document) { return std::pair(document.kind, document.name); });
    a.unless_zero(14, "revision of the last change of a document", v.documents_revision);
    a.since(2, v.level_required != 0, [&] {
        a.field(15, "level in force", v.level);
        a.field(16, "level required", v.level_required);
    });
    a.since(9, v.level >= 9, [&] {
        a.field(17, "growth", v.growth);
        a.entries(18, "weight", v.weights, kSetsMax);
    });
    a.since(10, v.campus.revision != 0, [&] { a.field(19, "campus", v.campus); });
    a.unknown(v.extra);
}

// --- commands -----------------------------------------------------------------------------------

void fields(auto& a, flat::Is<CreateCluster> auto& v) {
    a.field(1, "cluster id", v.cluster_id);
    a.field(2, "sets", v.sets);
    a.field(3, "voters per set", v.voters_per_set);
    a.repeated(4, "new node (the founders get the ids 1, 2, 3 …)", v.founders, kCoreNodesMax);
    a.since(2, v.level != 0, [&] { a.field(5, "level", v.level); });
}

void fields(auto& a, flat::Is<AddNode> auto& v) { a.field(1, "new node", v.node); }

void fields(auto& a, flat::Is<UpdateNode> auto& v) {
    a.field(1, "node id", v.node);
    a.field(2, "address", v.address);
    a.unless_zero(3, "start at which the node itself says so (0: an operator does)", v.boot);
}

void fields(auto& a, flat::Is<DrainNode> auto& v) {
    a.field(1, "node id", v.node);
    a.field(2, "draining", v.draining);
}

void fields(auto& a, flat::Is<RemoveNode> auto& v) { a.field(1, "node id", v.node); }

void fields(auto& a, flat::Is<SetMembers> auto& v) {
    a.field(1, "group", v.group);
    a.field(2, "members", v.members);
}

void fields(auto& a, flat::Is<PutRules> auto& v) { a.field(1, "rule version", v.rules); }

void fields(auto& a, flat::Is<ActivateRules> auto& v) {
    a.field(1, "version", v.version);
    a.since(22, v.base.has_value(), [&] { a.maybe(2, "version that must be active", v.base); });
}

void fields(auto& a, flat::Is<PutDocument> auto& v) {
    a.field(1, "kind", v.kind);
    a.field(2, "name", v.name);
    a.field(3, "expected revision (0: none is there, all ones: any)", v.expected);
    a.field(4, "text", v.text);
}

void fields(auto& a, flat::Is<DeleteDocument> auto& v) {
    a.field(1, "kind", v.kind);
    a.field(2, "name", v.name);
    a.field(3, "expected revision", v.expected);
}

void fields(auto& a, flat::Is<RaiseLevel> auto& v) {
    a.field(1, "level", v.level);
    a.field(2, "in force", v.in_force);
}

void fields(auto& a, flat::Is<ResealRules> auto& v) {
    a.field(1, "version", v.version);
    a.repeated(2, "rule file", v.files, kRuleFilesMax);
}

void fields(auto& a, flat::Is<Grow> auto& v) {
    a.field(1, "sets", v.sets);
    a.field(2, "bytes a second (0: no limit)", v.bytes_per_s);
    a.field(3, "set that splits next (0: any)", v.hot);
}

void fields(auto&, flat::Is<CancelGrowth> auto&) {}

void fields(auto& a, flat::Is<RaiseVoters> auto& v) {
    a.field(1, "voters per set", v.voters_per_set);
}

void fields(auto& a, flat::Is<BeginSplit> auto& v) { shared_split_fields(a, v); }

void fields(auto& a, flat::Is<AdvanceSplit> auto& v) {
    a.field(1, "child", v.child);
    a.field(2, "to (1 giving up, 2 abandoned, 3 divided, 4 ended)", v.to);
    a.field(3, "reason for giving up", v.why);
}

void fields(auto& a, flat::Is<SetWeights> auto& v) { a.entries(1, "weight", v.weights, kSetsMax); }

void fields(auto& a, flat::Is<SetCampus> auto& v) { a.field(1, "campus", v.campus); }

void fields(auto& a, flat::Is<Adopt> auto& v) { a.field(1, "command", v.command); }

void fields(auto& a, flat::Is<SetZone> auto& v) {
    a.field(1, "node id", v.node);
    a.field(2, "zone (empty: none)", v.zone);
}

inline constexpr flat::Kinds kControlCommandKinds{
    flat::Kind<CreateCluster>(1, "CreateCluster"),
    flat::Kind<AddNode>(2, "AddNode"),
    flat::Kind<UpdateNode>(3, "UpdateNode"),
    flat::Kind<DrainNode>(4, "DrainNode"),
    flat::Kind<RemoveNode>(5, "RemoveNode"),
    flat::Kind<SetMembers>(6, "SetMembers"),
    flat::Kind<PutRules>(7, "PutRules"),
    flat::Kind<ActivateRules>(8, "ActivateRules"),
    // Kind 9 is reserved: released programs would apply it, though none proposes it.
    flat::Kind<PutDocument>(10, "PutDocument"),
    flat::Kind<DeleteDocument>(11, "DeleteDocument"),
    flat::Kind<RaiseLevel>(12, "RaiseLevel"),
    flat::Kind<ResealRules>(13, "ResealRules"),
    flat::Kind<Grow>(14, "Grow"),
    flat::Kind<CancelGrowth>(15, "CancelGrowth"),
    flat::Kind<RaiseVoters>(16, "RaiseVoters"),
    flat::Kind<BeginSplit>(17, "BeginSplit"),
    flat::Kind<AdvanceSplit>(18, "AdvanceSplit"),
    flat::Kind<SetWeights>(19, "SetWeights"),
    flat::Kind<SetCampus>(20, "SetCampus"),
    flat::Kind<Adopt>(21, "Adopt"),
    flat::Kind<SetZone>(22, "SetZone"),
};

}  // namespace causeway::control
