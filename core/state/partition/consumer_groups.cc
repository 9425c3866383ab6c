#include "core/state/partition/consumer_groups.h"

#include <algorithm>

#include "core/state/partition/group_fields.h"
#include "core/state/partition/readers.h"
#include "core/state/table/budgets.h"
#include "core/state/table/row_codec.h"
#include "core/state/table/tables.h"

namespace causeway::state {

template struct RowCodec<ConsumerGroupRow>;
template struct RowCodec<MemberTimeoutClockRow>;
template struct RowCodec<MemberJoinAndHeartbeatRow>;
template struct RowCodec<MemberRow>;

namespace {

// While any consumer group has members, the clock is read at least this often. So a much longer gap
// means that the set could not serve, whatever the cause was.
constexpr SetMs kClockReadMs = 1'000;
constexpr SetMs kCountedGapMsMax = 1'500;
constexpr SetMs kOutageMs = 2'000;
constexpr SetMs kGraceMsMax = 10'000;

constexpr SetMs kGroupReviewMs = 3'600'000;
// A commit can precede its stream's definition, so an unknown stream's offsets stay this long.
constexpr SetMs kUnknownStreamMs = 86'400'000;
constexpr std::size_t kGroupStepRows = 4'096;
constexpr std::size_t kGroupPageBytes = 512U << 10;
// A small command can have a large answer, and all that one entry sends must fit into a frame.
constexpr std::size_t kAnsweredBytesMax = 16U << 20;

constexpr char kMemberStatusRow = 'a';
constexpr char kMemberRow = 'm';
constexpr std::size_t kGroupKeyBytes = 9;  // the table and the group's id

std::string member_key(std::uint64_t group, char row, const std::string& member) {
    return key_of(Table::kGroupMember, group).append(1, row).append(member);
}

std::string position_key(std::uint64_t group, streaming::PartitionId partition) {
    std::string key = key_of(Table::kGroupOffset, group, partition.stream);
    ByteWriter(key).key_u64(partition.index);
    return key;
}

std::size_t position_bytes_of(const cg::Position& position) { return 112 + position.note.size(); }

bool load_member(std::string_view key, std::string_view row, Membership& group) {
    if (key.size() <= kGroupKeyBytes) {
        return false;
    }
    ConsumerMember& member = group.members[std::string(key.substr(kGroupKeyBytes + 1))];
    return key[kGroupKeyBytes] == kMemberRow ? read_row<MemberRow>(row, member)
                                             : read_row<MemberJoinAndHeartbeatRow>(row, member);
}

std::vector<cg::Position> positions_in(const std::map<streaming::PartitionId, cg::Position>& all,
                                       const cg::ReadOffsets& read) {
    std::vector<cg::Position> found;
    const std::set wanted(read.partitions.begin(), read.partitions.end());
    for (const auto& [partition, position] : all) {
        if (read.all || wanted.contains(partition)) {
            found.push_back(position);
        }
    }
    return found;
}

// Returns the answer to a command for an unknown group; nullopt if the command creates it.
std::optional<cg::Answer> answer_without_group(const cg::Command& command, bool has_capacity) {
    using enum cg::Refusal;
    if (const auto* join = std::get_if<cg::Join>(&command.what)) {
        if (!join->who.member.empty()) {
            return cg::Answer{.refusal = kUnknownMember, .member = join->who.member};
        }
        return has_capacity ? std::nullopt : std::optional(cg::Answer{kFull});
    }
    if (const auto* commit = std::get_if<cg::Commit>(&command.what)) {
        if (static_cast<std::int32_t>(commit->generation) >= 0) {
            return cg::Answer{kIllegalGeneration};
        }
        return has_capacity ? std::nullopt : std::optional(cg::Answer{kOffsetsFull});
    }
    if (const auto* leave = std::get_if<cg::Leave>(&command.what)) {
        return cg::Answer{.left = std::vector(leave->members.size(), kUnknownMember)};
    }
    if (std::holds_alternative<cg::Erase>(command.what)) {
        return cg::Answer{kNotFound};
    }
    return cg::Answer{std::holds_alternative<cg::ReadOffsets>(command.what) ? kNone
                                                                            : kUnknownMember};
}

}  // namespace

bool ConsumerGroups::load() {
    Kv& kv = context_.kv;
    std::string clock;
    bool ok = !kv.get(key_of(Table::kGroupMember), clock) || read_row(clock, timeout_clock_);
    ok = ok && load_rows_with_prefix(kv, key_of(Table::kConsumerGroup), [this](auto key, auto row) {
             return read_row<ConsumerGroupRow>(row, groups_[std::string(key.substr(1))]);
         });
    for (auto& named : groups_) {
        Group& group = named.second;
        const auto member = [&](std::string_view key, std::string_view row) {
            return load_member(key, row, group.membership);
        };
        const auto offset = [&](std::string_view, std::string_view row) {
            cg::Position position;
            const bool is_valid = read_row(row, position);
            group.committed_offset_bytes += position_bytes_of(position);
            group.committed_offsets[position.partition] = position;
            groups_by_stream_.emplace(position.partition.stream, named.first);
            return is_valid;
        };
        ok = ok && load_rows_with_prefix(kv, key_of(Table::kGroupMember, group.id), member) &&
             load_rows_with_prefix(kv, key_of(Table::kGroupOffset, group.id), offset);
        group.name = named.first;
        group.membership_bytes = group.membership.estimated_memory_bytes();
        update_ledger(group, Budget::kGroups, {0, 1});
        update_ledger(group, Budget::kGroupMemberBytes, {0, group.membership_bytes});
        update_ledger(group, Budget::kOffsetBytes, {0, group.committed_offset_bytes});
        offset_expiry_checks_.emplace(group.offset_expiry_check_at, group.name);
        if (group.member_timeout_check_at != 0) {
            membership_deadlines_.emplace(group.member_timeout_check_at, group.name);
        }
    }
    drop_timers_of_moved_groups();
    return ok;
}

std::size_t ConsumerGroups::budget_bytes_left(const Group& group, Budget budget,
                                              std::size_t used) const {
    return std::min<std::size_t>(
        cg::kGroupBytesMax - std::min(used, cg::kGroupBytesMax),
        capacity_left_for(context_, claim_for_owner(context_, budget, group.tenant)));
}

void ConsumerGroups::update_ledger(const Group& group, Budget budget, UsageChange change) {
    if (change.before != change.after) {
        context_.ledger.record_change(context_.ledger.open_account(group.tenant), budget, change);
    }
}

void ConsumerGroups::drop_timers_of_moved_groups() {
    const auto is_of_orphan = [this](const auto& timer) { return context_.is_ghost(timer.second); };
    std::erase_if(membership_deadlines_, is_of_orphan);
    std::erase_if(offset_expiry_checks_, is_of_orphan);
    std::erase_if(groups_by_stream_, is_of_orphan);
}

bool ConsumerGroups::erase_orphaned_rows(std::string& cursor) {
    std::size_t rows = 0;
    for (auto at = groups_.lower_bound(cursor); at != groups_.end(); ++rows) {
        Group& group = at++->second;
        cursor = group.name;
        if (rows >= kGroupStepRows) {
            return false;
        }
        if (context_.is_ghost(group.name)) {
            rows += group.committed_offsets.size() + 2 * group.membership.members.size();
            erase_group(group);
        }
    }
    return true;
}

void ConsumerGroups::advance_member_timeout_clock() {
    const SetMs gap = context_.now() - std::min(timeout_clock_.last_advanced_at, context_.now());
    if (gap == 0) {
        return;
    }
    timeout_clock_.last_advanced_at = context_.now();
    timeout_clock_.elapsed_outage_free_ms += std::min(gap, kCountedGapMsMax);
    if (membership_deadlines_.empty()) {
        timeout_clock_.reconnect_grace_until = 0;
    } else if (gap > kOutageMs) {
        timeout_clock_.reconnect_grace_until =
            std::max(timeout_clock_.reconnect_grace_until,
                     timeout_clock_.elapsed_outage_free_ms + std::min(gap, kGraceMsMax));
    }
    put_row(context_.kv, key_of(Table::kGroupMember), timeout_clock_);
}

ResultCode ConsumerGroups::apply(ByteReader& in, std::string& detail) {
    cg::Command command;
    if (!decode(in, command)) {
        return ResultCode::kInvalid;
    }
    if (context_.has_moved(command.group)) {
        return ResultCode::kMoved;
    }
    if (context_.pushes.bytes >= kAnsweredBytesMax) {
        return ResultCode::kQuotaExceeded;
    }
    const cg::Refusal refusal = cg::refusal_of(command);
    cg::encode(refusal == cg::Refusal::kNone ? apply(command) : cg::Answer{refusal}, detail);
    context_.pushes.bytes += detail.size();
    return ResultCode::kOk;
}

cg::Answer ConsumerGroups::apply(const cg::Command& command) {
    if (const auto found = groups_.find(command.group); found != groups_.end()) {
        return apply(command, found->second);
    }
    const std::string_view tenant = context_.holder_of(command.holder);
    if (!answer_without_group(command, true)) {
        evict_unused_group_if_tenant_full(tenant);
    }
    const bool has_capacity =
        is_within_share_and_quota(context_, claim_for_owner(context_, Budget::kGroups, tenant), 1);
    if (auto answer = answer_without_group(command, has_capacity)) {
        return std::move(*answer);
    }
    Group& group = groups_[command.group];
    group.name = command.group;
    group.tenant = tenant;
    update_ledger(group, Budget::kGroups, {0, 1});
    group.id = context_.meta.next_id++;
    group.offset_expiry_check_at = context_.now() + kGroupReviewMs;
    offset_expiry_checks_.emplace(group.offset_expiry_check_at, group.name);
    store_group(group);
    cg::Answer answer = apply(command, group);
    if (group.membership.members.empty() && group.committed_offsets.empty()) {
        erase_group(group);
    }
    return answer;
}

cg::Answer ConsumerGroups::apply(const cg::Command& command, Group& group) {
    const auto* what = &command.what;
    if (const auto* offsets = std::get_if<cg::ReadOffsets>(what)) {
        return {.positions = positions_in(group.committed_offsets, *offsets)};
    }
    if (const auto* some = std::get_if<cg::Erase>(what)) {
        if (group.membership.generation.phase != cg::Phase::kEmpty) {
            return {cg::Refusal::kNotEmpty};
        }
        const std::set named(some->partitions.begin(), some->partitions.end());
        drop_offsets(group, [&](const auto& one) { return named.contains(one.partition); });
        if (some->all) {
            erase_group(group);
        }
        return {};
    }
    advance_member_timeout_clock();
    Rebalancer members(group.membership, timeout_clock_.elapsed_outage_free_ms,
                       budget_bytes_left(group, Budget::kGroupMemberBytes, group.membership_bytes));
    cg::Answer answer;
    if (const auto* heartbeat = std::get_if<cg::Heartbeat>(what)) {
        answer.refusal = members.heartbeat(*heartbeat);
    } else if (const auto* offsets = std::get_if<cg::Commit>(what)) {
        const cg::Refusal refusal = members.check_offset_commit(*offsets);
        answer.refusal = refusal == cg::Refusal::kNone ? commit_offsets(*offsets, group) : refusal;
    } else {
        if (const auto* join = std::get_if<cg::Join>(what)) {
            answer = members.join(*join, context_.meta.next_id++);
        } else if (const auto* again = std::get_if<cg::AwaitJoin>(what)) {
            answer = members.poll_pending_join(again->who);
        } else if (const auto* sync = std::get_if<cg::Sync>(what)) {
            answer = members.sync(*sync);
        } else {
            answer = members.leave(std::get<cg::Leave>(*what));
        }
        store_group(group);
    }
    store_members(group, members.changes());
    return answer;
}

cg::Refusal ConsumerGroups::commit_offsets(const cg::Commit& command, Group& group) {
    std::map<streaming::PartitionId, const cg::Position*> newest;
    for (const cg::Position& position : command.positions) {
        newest[position.partition] = &position;
    }
    std::size_t before = 0;
    std::size_t after = 0;
    for (const auto& [partition, position] : newest) {
        const auto found = group.committed_offsets.find(partition);
        before += found == group.committed_offsets.end() ? 0 : position_bytes_of(found->second);
        after += position_bytes_of(*position);
    }
    if (after >
        before + budget_bytes_left(group, Budget::kOffsetBytes, group.committed_offset_bytes)) {
        return cg::Refusal::kOffsetsFull;
    }
    group.committed_offset_bytes = group.committed_offset_bytes - before + after;
    update_ledger(group, Budget::kOffsetBytes, {before, after});
    for (const auto& [partition, position] : newest) {
        cg::Position& kept = group.committed_offsets[partition];
        if (groups_by_stream_.emplace(partition.stream, group.name).second ||
            first_unread(*position) < first_unread(kept)) {
            unread_tracker_.on_readers_changed(partition.stream);
        } else if (position->offset != kept.offset) {
            unread_tracker_.on_local_reader_advanced(partition.stream);
        }
        kept = *position;
        kept.note.shrink_to_fit();
        kept.committed_at = context_.now();
        put_row(context_.kv, position_key(group.id, partition), kept);
    }
    return cg::Refusal::kNone;
}

void ConsumerGroups::store_members(const Group& group, const Rebalancer::Changes& changes) {
    Kv& kv = context_.kv;
    const auto& members = group.membership.members;
    for (const std::string& id : changes.members_with_changed_heartbeat_row) {
        put_row<MemberJoinAndHeartbeatRow>(kv, member_key(group.id, kMemberStatusRow, id),
                                           members.at(id));
    }
    for (const std::string& id : changes.changed_or_removed_member_ids) {
        if (const auto found = members.find(id); found != members.end()) {
            put_row<MemberRow>(kv, member_key(group.id, kMemberRow, id), found->second);
        } else {
            kv.erase(member_key(group.id, kMemberRow, id));
            kv.erase(member_key(group.id, kMemberStatusRow, id));
        }
    }
    if (changes.wakes_pending_joins_and_syncs) {
        context_.out->ready_queues.push_back(cg::news_of(group.name));
    }
}

void ConsumerGroups::store_group(Group& group) {
    if (group.member_timeout_check_at != 0) {
        group.last_had_members_at = context_.now();
        membership_deadlines_.erase({group.member_timeout_check_at, group.name});
    }
    group.member_timeout_check_at = group.membership.next_deadline();
    if (group.member_timeout_check_at != 0) {
        membership_deadlines_.emplace(group.member_timeout_check_at, group.name);
    }
    const std::size_t before =
        std::exchange(group.membership_bytes, group.membership.estimated_memory_bytes());
    update_ledger(group, Budget::kGroupMemberBytes, {before, group.membership_bytes});
    put_row<ConsumerGroupRow>(context_.kv, key_of(Table::kConsumerGroup, group.name), group);
}

void ConsumerGroups::drop_offsets(Group& group,
                                  absl::FunctionRef<bool(const cg::Position&)> should_drop) {
    for (auto one = group.committed_offsets.begin(); one != group.committed_offsets.end();) {
        if (!should_drop(one->second)) {
            ++one;
            continue;
        }
        group.committed_offset_bytes -= position_bytes_of(one->second);
        update_ledger(group, Budget::kOffsetBytes, {position_bytes_of(one->second), 0});
        context_.kv.erase(position_key(group.id, one->first));
        const streaming::Id stream = one->first.stream;
        one = group.committed_offsets.erase(one);
        const auto other = group.committed_offsets.lower_bound({stream, 0});
        if (other == group.committed_offsets.end() || other->first.stream != stream) {
            groups_by_stream_.erase({stream, group.name});
        }
        unread_tracker_.on_readers_changed(stream);
    }
}

void ConsumerGroups::erase_group(Group& group) {
    drop_offsets(group, [](const cg::Position&) { return true; });
    for (const auto& [id, invited] : group.membership.members) {
        context_.kv.erase(member_key(group.id, kMemberRow, id));
        context_.kv.erase(member_key(group.id, kMemberStatusRow, id));
    }
    update_ledger(group, Budget::kGroupMemberBytes, {group.membership_bytes, 0});
    update_ledger(group, Budget::kGroups, {1, 0});
    membership_deadlines_.erase({group.member_timeout_check_at, group.name});
    offset_expiry_checks_.erase({group.offset_expiry_check_at, group.name});
    context_.kv.erase(key_of(Table::kConsumerGroup, group.name));
    groups_.erase(groups_.find(group.name));
}

void ConsumerGroups::expire_offsets(Group& group) {
    const SetMs now = context_.now();
    const bool unused = group.membership.members.empty();
    const bool expires = unused && context_.below_level_22();
    drop_offsets(group, [&](const cg::Position& position) {
        const SetMs at = position.committed_at;
        return (expires &&
                now >= std::max(at, group.last_had_members_at) + cg::kOffsetRetentionMs) ||
               (now >= at + kUnknownStreamMs && !stream_exists_(position.partition.stream));
    });
    if (unused && group.committed_offsets.empty()) {
        erase_group(group);
        return;
    }
    offset_expiry_checks_.erase({group.offset_expiry_check_at, group.name});
    group.offset_expiry_check_at = now + kGroupReviewMs;
    offset_expiry_checks_.emplace(group.offset_expiry_check_at, group.name);
    store_group(group);
}

void ConsumerGroups::evict_unused_group_if_tenant_full(std::string_view tenant) {
    constexpr std::size_t kOffsetBytesPerGroupMax = 128U << 10;  // enough for the largest stream
    if (context_.below_level_22() ||
        (is_within_share_and_quota(context_, claim_for_owner(context_, Budget::kGroups, tenant),
                                   1) &&
         is_within_share_and_quota(context_,
                                   claim_for_owner(context_, Budget::kOffsetBytes, tenant),
                                   kOffsetBytesPerGroupMax))) {
        return;
    }
    Group* longest = nullptr;
    SetMs since = context_.now();
    for (auto& [name, group] : groups_) {
        if (group.tenant != tenant || !group.membership.members.empty() ||
            group.last_had_members_at >= since || context_.is_ghost(name)) {
            continue;
        }
        SetMs used_at = group.last_had_members_at;
        for (auto at = group.committed_offsets.begin();
             at != group.committed_offsets.end() && used_at < since; ++at) {
            used_at = std::max(used_at, at->second.committed_at);
        }
        if (used_at < since) {
            since = used_at;
            longest = &group;
        }
    }
    if (longest != nullptr &&
        context_.now() >= since + context_.downtime_since(since) + cg::kOffsetRetentionMs) {
        context_.lose(Loss::kGroupsFull, longest->name, longest->committed_offsets.size());
        erase_group(*longest);
    }
}

streaming::Unread ConsumerGroups::unread_offsets(streaming::Id stream) const {
    streaming::Unread all;
    for (auto named = groups_by_stream_.lower_bound({stream, ""});
         named != groups_by_stream_.end() && named->first == stream; ++named) {
        const auto& positions = groups_.at(named->second).committed_offsets;
        const auto end = positions.lower_bound({stream, streaming::kPartitionsMax});
        streaming::Unread one{.rest = true};
        for (auto at = positions.lower_bound({stream, 0}); at != end; ++at) {
            one.from.resize(at->first.index);
            one.from.push_back(first_unread(at->second));
        }
        all.add(one);
    }
    return all;
}

void ConsumerGroups::run_due_timers() {
    constexpr std::size_t kGroupVisitCostInRows = 16;
    if (!membership_deadlines_.empty()) {
        advance_member_timeout_clock();
    }
    std::size_t rows = 0;
    while (rows < kGroupStepRows && !membership_deadlines_.empty() &&
           std::max(membership_deadlines_.begin()->first, timeout_clock_.reconnect_grace_until) <=
               timeout_clock_.elapsed_outage_free_ms) {
        Group& group = groups_.at(membership_deadlines_.begin()->second);
        rows += kGroupVisitCostInRows + group.membership.members.size();
        Rebalancer members(group.membership, timeout_clock_.elapsed_outage_free_ms, 0);
        members.remove_timed_out_members();
        store_members(group, members.changes());
        store_group(group);
    }
    while (rows < kGroupStepRows && !offset_expiry_checks_.empty() &&
           offset_expiry_checks_.begin()->first <= context_.now()) {
        Group& group = groups_.at(offset_expiry_checks_.begin()->second);
        rows += kGroupVisitCostInRows + group.committed_offsets.size();
        expire_offsets(group);
    }
}

SetMs ConsumerGroups::next_timer() const {
    const SetMs offset_expiry_check_at =
        offset_expiry_checks_.empty() ? 0 : offset_expiry_checks_.begin()->first;
    if (membership_deadlines_.empty()) {
        return offset_expiry_check_at;
    }
    const OutageFreeTimeMs due =
        std::max({membership_deadlines_.begin()->first, timeout_clock_.reconnect_grace_until,
                  timeout_clock_.elapsed_outage_free_ms});
    return earlier(offset_expiry_check_at,
                   timeout_clock_.last_advanced_at +
                       std::min(due - timeout_clock_.elapsed_outage_free_ms, kClockReadMs));
}

std::optional<std::string> ConsumerGroups::answer_query(std::string_view record_key) const {
    const std::optional<cg::Query> query = cg::query_of(record_key);
    if (!query) {
        return std::nullopt;
    }
    cg::Page page;
    std::size_t bytes = 0;
    const auto end = query->page ? groups_.end() : groups_.upper_bound(query->name);
    for (auto one = groups_.lower_bound(query->name); one != end; ++one) {
        const Group& group = one->second;
        if (context_.is_ghost(group.name)) {
            continue;
        }
        if (bytes >= kGroupPageBytes) {
            page.next = group.name;
            break;
        }
        auto& view = page.groups.emplace_back(group.membership.describe(query->with_members));
        view.name = group.name;
        if (query->with_positions) {
            view.positions = positions_in(group.committed_offsets, {});
            for (cg::Position& position : view.positions) {
                position.committed_at = context_.calendar().date(position.committed_at);
            }
        }
        bytes += sizeof(view) + flat::size_of(view);
    }
    std::string encoded;
    cg::encode(page, encoded);
    return encoded;
}

}  // namespace causeway::state
