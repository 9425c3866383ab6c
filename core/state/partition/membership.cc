#include "core/state/partition/membership.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "core/base/seeded_bug.h"

namespace causeway::state {
namespace {

// A new group waits kGatherMs after each member for another, and at most kGatherMsMax in all.
constexpr ServedMs kGatherMs = 500;
constexpr ServedMs kGatherMsMax = 3'000;
constexpr std::uint32_t kGenerationMax = 0x7FFF'FFFF;  // Kafka's generation is signed

bool is_admitted(const ConsumerMember& member) {
    return member.step != MemberStatusRow::Step::kInvited;
}

// Estimates a member's memory. The constants stand for its id and the objects' overhead.
std::size_t member_bytes(const std::string& instance, const cg::Profile& profile) {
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
    std::replace_if(
        id.begin(), id.end(), [](unsigned char c) { return c < ' ' || c > '~'; }, '_');
    return id.append("-").append(std::to_string(serial));
}

// Returns until when members may join, or, in the next phase, ask for their assignments.
ServedMs phase_deadline(const Membership& group) {
    std::uint32_t longest = kGatherMs;
    for (const auto& [id, member] : group.members) {
        longest = std::max(longest, member.profile.rebalance_ms);
    }
    return group.generation.began_at + longest;
}

}  // namespace

std::size_t Membership::bytes() const {
    std::size_t sum = 0;
    for (const auto& [id, member] : members) {
        sum += member_bytes(member.instance, member.profile) + member.assignment.size();
    }
    return sum;
}

ServedMs Membership::due() const {
    ServedMs first = generation.not_before != 0 ? generation.not_before : ~ServedMs{0};
    bool waits = generation.phase == cg::Phase::kJoining;
    for (const auto& [id, member] : members) {
        first = std::min(first, member.last_seen_at + member.profile.session_ms);
        waits = waits || member.step == MemberStatusRow::Step::kElected;
    }
    if (members.empty()) {
        return 0;
    }
    return waits ? std::min(first, phase_deadline(*this)) : first;
}

cg::Description Membership::describe(bool with_members) const {
    const bool stable = generation.phase == cg::Phase::kStable;
    cg::Description view{.phase = generation.phase,
                         .generation = generation.number,
                         .protocol_type = generation.protocol_type,
                         .protocol = stable ? generation.protocol : ""};
    for (const auto& [id, member] : members) {
        view.member_count += is_admitted(member) ? 1 : 0;
        if (with_members && is_admitted(member)) {
            view.members.push_back({{id, member.instance},
                                    member.profile.client_id,
                                    member.profile.host,
                                    stable ? metadata_for(member, generation.protocol) : "",
                                    stable ? member.assignment : ""});
        }
    }
    return view;
}

std::string Rebalancer::member_of_instance(const std::string& instance) const {
    if (!instance.empty()) {
        for (const auto& [id, member] : group_.members) {
            if (member.instance == instance) {
                return id;
            }
        }
    }
    return {};
}

cg::Refusal Rebalancer::check_identity(const cg::Identity& who) const {
    const auto found = group_.members.find(who.member);
    if (found != group_.members.end() && is_admitted(found->second) &&
        (who.instance.empty() || who.instance == found->second.instance)) {
        return cg::Refusal::kNone;
    }
    return member_of_instance(who.instance).empty() ? cg::Refusal::kUnknownMember
                                                    : cg::Refusal::kFenced;
}

cg::Refusal Rebalancer::touch_in_generation(std::uint32_t generation, const cg::Identity& who) {
    if (const cg::Refusal refusal = check_identity(who); refusal != cg::Refusal::kNone) {
        return refusal;
    }
    if (generation != generation_.number) {
        return cg::Refusal::kIllegalGeneration;
    }
    touch_member(who.member);
    return cg::Refusal::kNone;
}

ConsumerMember& Rebalancer::touch_member(const std::string& id) {
    ConsumerMember& member = group_.members[id];
    member.last_seen_at = now_;
    changes_.statuses.insert(id);
    return member;
}

void Rebalancer::remove(const std::string& id) {
    const bool entered = is_admitted(group_.members.at(id));
    group_.members.erase(id);
    changes_.members.insert(id);
    if (entered) {
        begin_joining();
    }
}

bool Rebalancer::all_support(const std::string& protocol, const std::string& except) const {
    return std::all_of(group_.members.begin(), group_.members.end(), [&](const auto& one) {
        return !is_admitted(one.second) || one.first == except ||
               protocol_named(one.second, protocol) != nullptr;
    });
}

// Each member votes for its first protocol that all support. The leader's order breaks a tie.
std::string Rebalancer::elect_protocol() const {
    const auto& candidates = group_.members.at(generation_.leader).profile.protocols;
    std::map<std::string, std::size_t> votes;
    for (const cg::Protocol& protocol : candidates) {
        if (all_support(protocol.name, {})) {
            votes[protocol.name] = 0;
        }
    }
    for (const auto& [id, member] : group_.members) {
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
    const auto shared = [&](const cg::Protocol& one) { return all_support(one.name, former); };
    if (generation_.phase != cg::Phase::kEmpty &&
        (command.protocol_type != generation_.protocol_type ||
         std::none_of(offered.begin(), offered.end(), shared))) {
        return cg::Refusal::kInconsistentProtocol;
    }
    const auto found = group_.members.find(former);
    const bool known = found != group_.members.end();
    const bool invited = known && !is_admitted(found->second) && command.who.instance.empty();
    if (!command.who.member.empty() && !invited) {
        if (const cg::Refusal refusal = check_identity(command.who);
            refusal != cg::Refusal::kNone) {
            return refusal;
        }
    }
    const std::size_t had = known ? member_bytes(command.who.instance, found->second.profile) : 0;
    const bool fits =
        member_bytes(command.who.instance, command.profile) <= had + growth_bytes_max_ &&
        (known || group_.members.size() < cg::kMembersMax);
    return fits ? cg::Refusal::kNone : cg::Refusal::kFull;
}

cg::Answer Rebalancer::join(const cg::Join& command, std::uint64_t serial) {
    const bool nameless = command.who.member.empty();
    const std::string former =
        nameless ? member_of_instance(command.who.instance) : command.who.member;
    if (const cg::Refusal refusal = check_join(command, former); refusal != cg::Refusal::kNone) {
        return {.refusal = refusal, .member = command.who.member};
    }
    const std::string id = nameless ? member_id_for(command, serial) : former;
    changes_.members.insert(id);
    if (nameless && !former.empty()) {
        return replace_static_member(former, id, command);
    }
    ConsumerMember& member = touch_member(id);
    if (nameless && command.id_required && command.who.instance.empty()) {
        member.profile.session_ms = command.profile.session_ms;
        return {.refusal = cg::Refusal::kMemberIdRequired, .member = id};
    }
    if (!is_admitted(member)) {
        const bool gathers = generation_.phase == cg::Phase::kEmpty || generation_.not_before != 0;
        member.instance = command.who.instance;
        generation_.protocol_type = command.protocol_type;
        begin_joining();
        generation_.not_before =
            gathers ? std::min(now_ + kGatherMs, generation_.began_at + kGatherMsMax) : 0;
    } else if (member.profile.protocols != command.profile.protocols ||
               (generation_.phase == cg::Phase::kStable && id == generation_.leader)) {
        begin_joining();
    }
    member.profile = cg::Profile(command.profile);
    return complete_join(id);
}

// A static member has started again. In a stable group it inherits its assignment.
cg::Answer Rebalancer::replace_static_member(const std::string& former, const std::string& id,
                                             const cg::Join& command) {
    auto node = group_.members.extract(former);
    node.key() = id;
    group_.members.insert(std::move(node));
    touch_member(id).profile = cg::Profile(command.profile);
    changes_.members.insert(former);
    changes_.notify_waiters = true;
    // The member is not told that it leads, or it would make assignments that nobody takes.
    const std::string leader = generation_.leader;
    generation_.leader = leader == former ? id : leader;
    if (generation_.phase == cg::Phase::kStable && elect_protocol() == generation_.protocol) {
        return {.generation = generation_.number,
                .member = id,
                .leader = leader,
                .protocol = generation_.protocol};
    }
    begin_joining();
    return complete_join(id);
}

cg::Answer Rebalancer::await_join(const cg::Identity& who) {
    if (const cg::Refusal refusal = check_identity(who); refusal != cg::Refusal::kNone) {
        return {.refusal = refusal, .member = who.member};
    }
    return complete_join(who.member);
}

// A member that has missed a whole generation while it waited joins the next one.
cg::Answer Rebalancer::complete_join(const std::string& id) {
    ConsumerMember& own = touch_member(id);
    if (generation_.phase == cg::Phase::kJoining) {
        own.step = Step::kJoined;
        end_joining(false);
    }
    if (generation_.phase == cg::Phase::kJoining) {
        return {.pending = true, .member = id};
    }
    cg::Answer answer{.generation = generation_.number,
                      .member = id,
                      .leader = generation_.leader,
                      .protocol = generation_.protocol};
    if (id == generation_.leader) {
        for (const auto& [other, member] : group_.members) {
            if (is_admitted(member)) {
                answer.members.push_back({.who = {other, member.instance},
                                          .metadata = metadata_for(member, generation_.protocol)});
            }
        }
    }
    return answer;
}

void Rebalancer::begin_joining() {
    if (generation_.phase != cg::Phase::kJoining) {
        changes_.notify_waiters =
            changes_.notify_waiters || generation_.phase == cg::Phase::kSyncing;
        generation_.phase = cg::Phase::kJoining;
        generation_.began_at = now_;
    }
}

// Once joining is overdue, only static members can be missing. They stay in the group.
void Rebalancer::end_joining(bool overdue) {
    if (generation_.phase != cg::Phase::kJoining) {
        return;
    }
    const std::string* leader = nullptr;
    bool missing = false;
    for (const auto& [id, member] : group_.members) {
        if (member.step != Step::kJoined) {
            missing = missing || is_admitted(member);
        } else if (leader == nullptr || id == generation_.leader) {
            leader = &id;
        }
    }
    if (overdue || leader == nullptr || now_ >= generation_.not_before) {
        generation_.not_before = 0;
    }
    if (generation_.not_before != 0 || (missing && !overdue)) {
        return;
    }
    generation_.began_at = now_;
    if (missing && leader == nullptr) {
        return;
    }
    generation_.number = generation_.number % kGenerationMax + 1;
    generation_.phase = leader == nullptr ? cg::Phase::kEmpty : cg::Phase::kSyncing;
    generation_.leader = leader == nullptr ? "" : *leader;
    generation_.protocol = leader == nullptr ? "" : elect_protocol();
    changes_.notify_waiters = true;
    for (auto& [id, member] : group_.members) {
        if (is_admitted(member)) {
            member.step = Step::kElected;
            changes_.statuses.insert(id);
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
    for (const auto& [id, member] : group_.members) {
        before += member.assignment.size();
        after += shares[id].size();
    }
    if (after > before + growth_bytes_max_) {
        return false;
    }
    for (auto& [id, member] : group_.members) {
        if (member.assignment != shares[id]) {
            // A swap frees the memory of a larger assignment, which is no longer counted.
            std::string(shares[id]).swap(member.assignment);
            changes_.members.insert(id);
        }
    }
    generation_.phase = cg::Phase::kStable;
    changes_.notify_waiters = true;
    return true;
}

cg::Answer Rebalancer::sync(const cg::Sync& command) {
    if (const auto refusal = touch_in_generation(command.generation, command.who);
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
    ConsumerMember& member = touch_member(command.who.member);
    member.step = Step::kSynced;
    if (generation_.phase == cg::Phase::kSyncing) {
        return {.pending = true};
    }
    return {.assignment = member.assignment};
}

cg::Refusal Rebalancer::heartbeat(const cg::Heartbeat& command) {
    const cg::Refusal refusal = touch_in_generation(command.generation, command.who);
    return refusal == cg::Refusal::kNone && generation_.phase == cg::Phase::kJoining
               ? cg::Refusal::kRebalancing
               : refusal;
}

// INV-group-generation. While members join, the old generation still holds, so that they can commit
// what they are about to give up.
cg::Refusal Rebalancer::check_commit(const cg::Commit& command) {
    if (command.generation > kGenerationMax && generation_.phase == cg::Phase::kEmpty) {
        return cg::Refusal::kNone;
    }
    const cg::Refusal refusal = touch_in_generation(
        CAUSEWAY_BUG(kOldGenerationCommits) ? generation_.number : command.generation, command.who);
    return refusal == cg::Refusal::kNone && generation_.phase == cg::Phase::kSyncing
               ? cg::Refusal::kRebalancing
               : refusal;
}

cg::Answer Rebalancer::leave(const cg::Leave& command) {
    cg::Answer answer;
    for (const cg::Identity& who : command.members) {
        // An operator removes a static member by its instance id alone.
        const std::string id = who.member.empty() ? member_of_instance(who.instance) : who.member;
        const bool plain = who.instance.empty() && group_.members.contains(id);
        answer.left.push_back(plain ? cg::Refusal::kNone : check_identity({id, who.instance}));
        if (answer.left.back() == cg::Refusal::kNone) {
            remove(id);
        }
    }
    end_joining(false);
    return answer;
}

void Rebalancer::expire() {
    const bool overdue = now_ >= phase_deadline(group_);
    const bool joining = generation_.phase == cg::Phase::kJoining;
    std::vector<std::string> gone;
    for (const auto& [id, member] : group_.members) {
        const bool lags = joining ? member.step > Step::kJoined && member.instance.empty()
                                  : member.step == Step::kElected;
        if (now_ >= member.last_seen_at + member.profile.session_ms || (overdue && lags)) {
            gone.push_back(id);
        }
    }
    for (const std::string& id : gone) {
        remove(id);
    }
    end_joining(overdue && joining);
}

}  // namespace causeway::state
