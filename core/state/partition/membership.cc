#include "core/state/partition/membership.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "core/base/seeded_bug.h"

namespace causeway::state {
namespace {

// A new consumer group waits kGatherMs after each join for another consumer, and at most
// kGatherMsMax in all.
constexpr OutageFreeTimeMs kGatherMs = 500;
constexpr OutageFreeTimeMs kGatherMsMax = 3'000;
constexpr std::uint32_t kGenerationMax = 0x7FFF'FFFF;  // Kafka's generation is signed

bool is_admitted(const ConsumerMember& member) {
    return member.join_step != MemberJoinAndHeartbeatRow::JoinStep::kHasMemberId;
}

// Estimates a member's memory. The constants stand for its id and the objects' overhead.
std::size_t membership_bytes(const std::string& instance, const cg::Profile& profile) {
    std::size_t bytes = 384 + instance.size() + profile.client_id.size() + profile.host.size();
    for (const cg::Protocol& protocol : profile.protocols) {
        bytes += 64 + protocol.name.size() + protocol.metadata.size();
    }
    return bytes;
}

const cg::Protocol* protocol_named(const ConsumerMember& member, const std::string& name) {
    const auto& all = member.profile.protocols;
    const auto found =
        std::find_if(all.begin(), all.end(), [&](const auto& one) { return one.name == name; });
    return found == all.end() ? nullptr : &*found;
}

std::string metadata_for(const ConsumerMember& member, const std::string& protocol) {
    const cg::Protocol* found = protocol_named(member, protocol);
    return found == nullptr ? std::string() : found->metadata;
}

// Clients send the id back as text, so only plain ASCII goes into it.
std::string member_id_for(const cg::Join& join, std::uint64_t serial) {
    std::string id =
        (join.who.instance.empty() ? join.profile.client_id : join.who.instance).substr(0, 128);
    std::replace_if(id.begin(), id.end(), [](unsigned char c) { return c < ' ' || c > '~'; }, '_');
    return id.append("-").append(std::to_string(serial));
}

// Returns until when members may join, or, in the next phase, ask for their assignments.
OutageFreeTimeMs phase_deadline(const Membership& group) {
    std::uint32_t longest = kGatherMs;
    for (const auto& [id, member] : group.members) {
        longest = std::max(longest, member.profile.rebalance_ms);
    }
    return group.generation.phase_began_at + longest;
}

}  // namespace

std::size_t Membership::estimated_memory_bytes() const {
    std::size_t sum = 0;
    for (const auto& [id, member] : members) {
        sum +=
            membership_bytes(member.group_instance_id, member.profile) + member.assignment.size();
    }
    return sum;
}

OutageFreeTimeMs Membership::next_deadline() const {
    OutageFreeTimeMs first = generation.initial_rebalance_delay_ends_at != 0
                                 ? generation.initial_rebalance_delay_ends_at
                                 : ~OutageFreeTimeMs{0};
    bool waits = generation.phase == cg::Phase::kJoining;
    for (const auto& [id, member] : members) {
        first = std::min(first, member.last_seen_at + member.profile.session_ms);
        waits = waits || member.join_step == MemberJoinAndHeartbeatRow::JoinStep::kAwaitsSync;
    }
    if (members.empty()) {
        return 0;
    }
    return waits ? std::min(first, phase_deadline(*this)) : first;
}

cg::Description Membership::describe(bool with_members) const {
    const bool stable = generation.phase == cg::Phase::kStable;
    cg::Description view{.phase = generation.phase,
                         .generation = generation.generation_id,
                         .protocol_type = generation.protocol_type,
                         .protocol = stable ? generation.protocol : ""};
    for (const auto& [id, member] : members) {
        view.member_count += is_admitted(member) ? 1 : 0;
        if (with_members && is_admitted(member)) {
            view.members.push_back({{id, member.group_instance_id},
                                    member.profile.client_id,
                                    member.profile.host,
                                    stable ? metadata_for(member, generation.protocol) : "",
                                    stable ? member.assignment : ""});
        }
    }
    return view;
}

std::string Rebalancer::static_member_id_of_instance(const std::string& instance) const {
    if (!instance.empty()) {
        for (const auto& [id, member] : membership_.members) {
            if (member.group_instance_id == instance) {
                return id;
            }
        }
    }
    return {};
}

cg::Refusal Rebalancer::check_identity(const cg::Identity& who) const {
    const auto found = membership_.members.find(who.member);
    if (found != membership_.members.end() && is_admitted(found->second) &&
        (who.instance.empty() || who.instance == found->second.group_instance_id)) {
        return cg::Refusal::kNone;
    }
    return static_member_id_of_instance(who.instance).empty() ? cg::Refusal::kUnknownMember
                                                              : cg::Refusal::kFenced;
}

cg::Refusal Rebalancer::renew_session_in_generation(std::uint32_t generation,
                                                    const cg::Identity& who) {
    if (const cg::Refusal refusal = check_identity(who); refusal != cg::Refusal::kNone) {
        return refusal;
    }
    if (generation != generation_.generation_id) {
        return cg::Refusal::kIllegalGeneration;
    }
    renew_member_session(who.member);
    return cg::Refusal::kNone;
}

ConsumerMember& Rebalancer::renew_member_session(const std::string& id) {
    ConsumerMember& member = membership_.members[id];
    member.last_seen_at = now_;
    changes_.members_with_changed_heartbeat_row.insert(id);
    return member;
}

void Rebalancer::remove_member(const std::string& id) {
    const bool entered = is_admitted(membership_.members.at(id));
    membership_.members.erase(id);
    changes_.changed_or_removed_member_ids.insert(id);
    if (entered) {
        begin_join_phase();
    }
}

bool Rebalancer::all_members_support_protocol(const std::string& protocol,
                                              const std::string& except) const {
    return std::all_of(membership_.members.begin(), membership_.members.end(),
                       [&](const auto& one) {
                           return !is_admitted(one.second) || one.first == except ||
                                  protocol_named(one.second, protocol) != nullptr;
                       });
}

// Each member votes for its first protocol that all support. The leader's order breaks a tie.
std::string Rebalancer::elect_protocol() const {
    const auto& candidates = membership_.members.at(generation_.leader).profile.protocols;
    std::map<std::string, std::size_t> votes;
    for (const cg::Protocol& protocol : candidates) {
        if (all_members_support_protocol(protocol.name, {})) {
            votes[protocol.name] = 0;
        }
    }
    for (const auto& [id, member] : membership_.members) {
        for (const cg::Protocol& protocol : member.profile.protocols) {
            if (const auto found = votes.find(protocol.name); found != votes.end()) {
                ++found->second;
                break;
            }
        }
    }
    return std::max_element(
               candidates.begin(), candidates.end(),
               [&](const auto& a, const auto& b) { return votes[a.name] < votes[b.name]; })
        ->name;
}

cg::Refusal Rebalancer::check_join(const cg::Join& command, const std::string& former) const {
    const auto& offered = command.profile.protocols;
    const auto shared = [&](const cg::Protocol& one) {
        return all_members_support_protocol(one.name, former);
    };
    if (generation_.phase != cg::Phase::kEmpty &&
        (command.protocol_type != generation_.protocol_type ||
         std::none_of(offered.begin(), offered.end(), shared))) {
        return cg::Refusal::kInconsistentProtocol;
    }
    const auto found = membership_.members.find(former);
    const bool known = found != membership_.members.end();
    const bool invited = known && !is_admitted(found->second) && command.who.instance.empty();
    if (!command.who.member.empty() && !invited) {
        if (const cg::Refusal refusal = check_identity(command.who);
            refusal != cg::Refusal::kNone) {
            return refusal;
        }
    }
    const std::size_t had =
        known ? membership_bytes(command.who.instance, found->second.profile) : 0;
    const bool fits =
        membership_bytes(command.who.instance, command.profile) <= had + added_memory_bytes_max_ &&
        (known || membership_.members.size() < cg::kMembersMax);
    return fits ? cg::Refusal::kNone : cg::Refusal::kFull;
}

cg::Answer Rebalancer::join(const cg::Join& command, std::uint64_t serial) {
    const bool nameless = command.who.member.empty();
    const std::string former =
        nameless ? static_member_id_of_instance(command.who.instance) : command.who.member;
    if (const cg::Refusal refusal = check_join(command, former); refusal != cg::Refusal::kNone) {
        return {.refusal = refusal, .member = command.who.member};
    }
    const std::string id = nameless ? member_id_for(command, serial) : former;
    changes_.changed_or_removed_member_ids.insert(id);
    if (nameless && !former.empty()) {
        return replace_static_member(former, id, command);
    }
    ConsumerMember& member = renew_member_session(id);
    if (nameless && command.id_required && command.who.instance.empty()) {
        member.profile.session_ms = command.profile.session_ms;
        return {.refusal = cg::Refusal::kMemberIdRequired, .member = id};
    }
    if (!is_admitted(member)) {
        const bool gathers = generation_.phase == cg::Phase::kEmpty ||
                             generation_.initial_rebalance_delay_ends_at != 0;
        member.group_instance_id = command.who.instance;
        generation_.protocol_type = command.protocol_type;
        begin_join_phase();
        generation_.initial_rebalance_delay_ends_at =
            gathers ? std::min(now_ + kGatherMs, generation_.phase_began_at + kGatherMsMax) : 0;
    } else if (member.profile.protocols != command.profile.protocols ||
               (generation_.phase == cg::Phase::kStable && id == generation_.leader)) {
        begin_join_phase();
    }
    member.profile = cg::Profile(command.profile);
    return enter_generation_or_wait(id);
}

// A static member has started again. In a stable group it inherits its assignment.
cg::Answer Rebalancer::replace_static_member(const std::string& former, const std::string& id,
                                             const cg::Join& command) {
    auto node = membership_.members.extract(former);
    node.key() = id;
    membership_.members.insert(std::move(node));
    renew_member_session(id).profile = cg::Profile(command.profile);
    changes_.changed_or_removed_member_ids.insert(former);
    changes_.wakes_pending_joins_and_syncs = true;
    // The restarted consumer is not told that it leads the group, or it would compute assignments
    // that nobody takes.
    const std::string leader = generation_.leader;
    generation_.leader = leader == former ? id : leader;
    if (generation_.phase == cg::Phase::kStable && elect_protocol() == generation_.protocol) {
        return {.generation = generation_.generation_id,
                .member = id,
                .leader = leader,
                .protocol = generation_.protocol};
    }
    begin_join_phase();
    return enter_generation_or_wait(id);
}

cg::Answer Rebalancer::poll_pending_join(const cg::Identity& who) {
    if (const cg::Refusal refusal = check_identity(who); refusal != cg::Refusal::kNone) {
        return {.refusal = refusal, .member = who.member};
    }
    return enter_generation_or_wait(who.member);
}

// A member that has missed a whole generation while it waited joins the next one.
cg::Answer Rebalancer::enter_generation_or_wait(const std::string& id) {
    ConsumerMember& own = renew_member_session(id);
    if (generation_.phase == cg::Phase::kJoining) {
        own.join_step = JoinStep::kJoined;
        end_join_phase(false);
    }
    if (generation_.phase == cg::Phase::kJoining) {
        return {.pending = true, .member = id};
    }
    cg::Answer answer{.generation = generation_.generation_id,
                      .member = id,
                      .leader = generation_.leader,
                      .protocol = generation_.protocol};
    if (id == generation_.leader) {
        for (const auto& [other, member] : membership_.members) {
            if (is_admitted(member)) {
                answer.members.push_back({.who = {other, member.group_instance_id},
                                          .metadata = metadata_for(member, generation_.protocol)});
            }
        }
    }
    return answer;
}

void Rebalancer::begin_join_phase() {
    if (generation_.phase != cg::Phase::kJoining) {
        changes_.wakes_pending_joins_and_syncs =
            changes_.wakes_pending_joins_and_syncs || generation_.phase == cg::Phase::kSyncing;
        generation_.phase = cg::Phase::kJoining;
        generation_.phase_began_at = now_;
    }
}

// After the rebalance timeout, only static members of the consumer group can still be missing. They
// stay in the group.
void Rebalancer::end_join_phase(bool overdue) {
    if (generation_.phase != cg::Phase::kJoining) {
        return;
    }
    const std::string* leader = nullptr;
    bool missing = false;
    for (const auto& [id, member] : membership_.members) {
        if (member.join_step != JoinStep::kJoined) {
            missing = missing || is_admitted(member);
        } else if (leader == nullptr || id == generation_.leader) {
            leader = &id;
        }
    }
    if (overdue || leader == nullptr || now_ >= generation_.initial_rebalance_delay_ends_at) {
        generation_.initial_rebalance_delay_ends_at = 0;
    }
    if (generation_.initial_rebalance_delay_ends_at != 0 || (missing && !overdue)) {
        return;
    }
    generation_.phase_began_at = now_;
    if (missing && leader == nullptr) {
        return;
    }
    generation_.generation_id = generation_.generation_id % kGenerationMax + 1;
    generation_.phase = leader == nullptr ? cg::Phase::kEmpty : cg::Phase::kSyncing;
    generation_.leader = leader == nullptr ? "" : *leader;
    generation_.protocol = leader == nullptr ? "" : elect_protocol();
    changes_.wakes_pending_joins_and_syncs = true;
    for (auto& [id, member] : membership_.members) {
        if (is_admitted(member)) {
            member.join_step = JoinStep::kAwaitsSync;
            changes_.members_with_changed_heartbeat_row.insert(id);
        }
    }
}

bool Rebalancer::store_assignments(const cg::Sync& command) {
    std::map<std::string_view, std::string_view> shares;
    for (const cg::Sync::Share& share : command.shares) {
        shares[share.member] = share.assignment;
    }
    std::size_t before = 0;
    std::size_t after = 0;
    for (const auto& [id, member] : membership_.members) {
        before += member.assignment.size();
        after += shares[id].size();
    }
    if (after > before + added_memory_bytes_max_) {
        return false;
    }
    for (auto& [id, member] : membership_.members) {
        if (member.assignment != shares[id]) {
            // A swap frees the memory of a larger assignment, which is no longer counted.
            std::string(shares[id]).swap(member.assignment);
            changes_.changed_or_removed_member_ids.insert(id);
        }
    }
    generation_.phase = cg::Phase::kStable;
    changes_.wakes_pending_joins_and_syncs = true;
    return true;
}

cg::Answer Rebalancer::sync(const cg::Sync& command) {
    if (const auto refusal = renew_session_in_generation(command.generation, command.who);
        refusal != cg::Refusal::kNone) {
        return {refusal};
    }
    if (generation_.phase == cg::Phase::kJoining) {
        return {cg::Refusal::kRebalancing};
    }
    if (generation_.phase == cg::Phase::kSyncing && command.who.member == generation_.leader &&
        !store_assignments(command)) {
        return {cg::Refusal::kFull};
    }
    ConsumerMember& member = renew_member_session(command.who.member);
    member.join_step = JoinStep::kSynced;
    if (generation_.phase == cg::Phase::kSyncing) {
        return {.pending = true};
    }
    return {.assignment = member.assignment};
}

cg::Refusal Rebalancer::heartbeat(const cg::Heartbeat& command) {
    const cg::Refusal refusal = renew_session_in_generation(command.generation, command.who);
    return refusal == cg::Refusal::kNone && generation_.phase == cg::Phase::kJoining
               ? cg::Refusal::kRebalancing
               : refusal;
}

// INV-group-generation. While members join, the old generation still holds, so that they can commit
// what they are about to give up.
cg::Refusal Rebalancer::check_offset_commit(const cg::Commit& command) {
    if (command.generation > kGenerationMax && generation_.phase == cg::Phase::kEmpty) {
        return cg::Refusal::kNone;
    }
    const cg::Refusal refusal = renew_session_in_generation(
        CAUSEWAY_BUG(kOldGenerationCommits) ? generation_.generation_id : command.generation,
        command.who);
    return refusal == cg::Refusal::kNone && generation_.phase == cg::Phase::kSyncing
               ? cg::Refusal::kRebalancing
               : refusal;
}

cg::Answer Rebalancer::leave(const cg::Leave& command) {
    cg::Answer answer;
    for (const cg::Identity& who : command.members) {
        // An operator removes a static member by its instance id alone.
        const std::string id =
            who.member.empty() ? static_member_id_of_instance(who.instance) : who.member;
        const bool plain = who.instance.empty() && membership_.members.contains(id);
        answer.left.push_back(plain ? cg::Refusal::kNone : check_identity({id, who.instance}));
        if (answer.left.back() == cg::Refusal::kNone) {
            remove_member(id);
        }
    }
    end_join_phase(false);
    return answer;
}

void Rebalancer::remove_timed_out_members() {
    const bool overdue = now_ >= phase_deadline(membership_);
    const bool joining = generation_.phase == cg::Phase::kJoining;
    std::vector<std::string> gone;
    for (const auto& [id, member] : membership_.members) {
        const bool lags =
            joining ? member.join_step > JoinStep::kJoined && member.group_instance_id.empty()
                    : member.join_step == JoinStep::kAwaitsSync;
        if (now_ >= member.last_seen_at + member.profile.session_ms || (overdue && lags)) {
            gone.push_back(id);
        }
    }
    for (const std::string& id : gone) {
        remove_member(id);
    }
    end_join_phase(overdue && joining);
}

}  // namespace causeway::state
