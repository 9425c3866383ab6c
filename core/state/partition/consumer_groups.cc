#include "core/state/partition/consumer_groups.h"

#include <algorithm>

#include "core/state/partition/group_fields.h"
#include "core/state/partition/readers.h"
#include "core/state/table/budgets.h"
#include "core/state/table/row_codec.h"
#include "core/state/table/tables.h"

namespace causeway::state {

template struct RowCodec<ConsumerGroupRow>;
template struct RowCodec<ServedClockRow>;
template struct RowCodec<MemberStatusRow>;
template struct RowCodec<MemberRow>;

namespace {

// While there are members, the clock is read at least this often. So a much longer gap means that
// the set could not serve, whatever the cause was.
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

// Returns false if `take` has refused a row.
bool load_group_rows(Kv& kv, const std::string& prefix, Kv::Visitor take) {
    bool ok = true;
    kv.scan(prefix, after_prefix(prefix), [&](std::string_view key, std::string_view row) {
        ok = take(key, row);
        return ok;
    });
    return ok;
}

bool load_member(std::string_view key, std::string_view row, Membership& group) {
    if (key.size() <= kGroupKeyBytes) {
        return false;
    }
    ConsumerMember& member = group.members[std::string(key.substr(kGroupKeyBytes + 1))];
    return key[kGroupKeyBytes] == kMemberRow ? read_row<MemberRow>(row, member)
                                             : read_row<MemberStatusRow>(row, member);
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
    bool ok = !kv.get(key_of(Table::kGroupMember), clock) || read_row(clock, clock_);
    ok = ok && load_group_rows(kv, key_of(Table::kConsumerGroup), [this](auto key, auto row) {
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
            group.position_bytes += position_bytes_of(position);
            group.positions[position.partition] = position;
            by_stream_.emplace(position.partition.stream, named.first);
            return is_valid;
        };
        ok = ok && load_group_rows(kv, key_of(Table::kGroupMember, group.id), member) &&
             load_group_rows(kv, key_of(Table::kGroupOffset, group.id), offset);
        group.name = named.first;
        group.member_bytes = group.membership.bytes();
        update_ledger(group, Budget::kGroups, {0, 1});
        update_ledger(group, Budget::kGroupMemberBytes, {0, group.member_bytes});
        update_ledger(group, Budget::kOffsetBytes, {0, group.position_bytes});
        reviews_.emplace(group.review_at, group.name);
        if (group.due != 0) {
            deadlines_.emplace(group.due, group.name);
        }
    }
    apply_split();
    return ok;
}

std::size_t ConsumerGroups::available_bytes(const Group& group, Budget budget,
                                            std::size_t held) const {
    return std::min<std::size_t>(cg::kGroupBytesMax - std::min(held, cg::kGroupBytesMax),
                                 room_for(context_, claim_of(context_, budget, group.tenant)));
}

void ConsumerGroups::update_ledger(const Group& group, Budget budget, Change change) {
    if (change.before != change.after) {
        context_.ledger.enter(context_.ledger.open(group.tenant), budget, change);
    }
}

void ConsumerGroups::apply_split() {
    const auto is_of_orphan = [this](const auto& timer) { return context_.is_ghost(timer.second); };
    std::erase_if(deadlines_, is_of_orphan);
    std::erase_if(reviews_, is_of_orphan);
    std::erase_if(by_stream_, is_of_orphan);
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
            rows += group.positions.size() + 2 * group.membership.members.size();
            erase(group);
        }
    }
    return true;
}

void ConsumerGroups::advance_clock() {
    const SetMs gap = context_.now() - std::min(clock_.read_at, context_.now());
    if (gap == 0) {
        return;
    }
    clock_.read_at = context_.now();
    clock_.served += std::min(gap, kCountedGapMsMax);
    if (deadlines_.empty()) {
        clock_.grace_until = 0;
    } else if (gap > kOutageMs) {
        clock_.grace_until =
            std::max(clock_.grace_until, clock_.served + std::min(gap, kGraceMsMax));
    }
    put_row(context_.kv, key_of(Table::kGroupMember), clock_);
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
        evict_unused_group(tenant);
    }
    const bool has_capacity = admits(context_, claim_of(context_, Budget::kGroups, tenant), 1);
    if (auto answer = answer_without_group(command, has_capacity)) {
        return std::move(*answer);
    }
    Group& group = groups_[command.group];
    group.name = command.group;
    group.tenant = tenant;
    update_ledger(group, Budget::kGroups, {0, 1});
    group.id = context_.meta.next_id++;
    group.review_at = context_.now() + kGroupReviewMs;
    reviews_.emplace(group.review_at, group.name);
    store(group);
    cg::Answer answer = apply(command, group);
    if (group.membership.members.empty() && group.positions.empty()) {
        erase(group);
    }
    return answer;
}

cg::Answer ConsumerGroups::apply(const cg::Command& command, Group& group) {
    const auto* what = &command.what;
    if (const auto* offsets = std::get_if<cg::ReadOffsets>(what)) {
        return {.positions = positions_in(group.positions, *offsets)};
    }
    if (const auto* some = std::get_if<cg::Erase>(what)) {
        if (group.membership.generation.phase != cg::Phase::kEmpty) {
            return {cg::Refusal::kNotEmpty};
        }
        const std::set named(some->partitions.begin(), some->partitions.end());
        drop_positions(group, [&](const auto& one) { return named.contains(one.partition); });
        if (some->all) {
            erase(group);
        }
        return {};
    }
    advance_clock();
    Rebalancer members(group.membership, clock_.served,
                       available_bytes(group, Budget::kGroupMemberBytes, group.member_bytes));
    cg::Answer answer;
    if (const auto* heartbeat = std::get_if<cg::Heartbeat>(what)) {
        answer.refusal = members.heartbeat(*heartbeat);
    } else if (const auto* offsets = std::get_if<cg::Commit>(what)) {
        const cg::Refusal refusal = members.check_commit(*offsets);
        answer.refusal = refusal == cg::Refusal::kNone ? commit(*offsets, group) : refusal;
    } else {
        if (const auto* join = std::get_if<cg::Join>(what)) {
            answer = members.join(*join, context_.meta.next_id++);
        } else if (const auto* again = std::get_if<cg::AwaitJoin>(what)) {
            answer = members.await_join(again->who);
        } else if (const auto* sync = std::get_if<cg::Sync>(what)) {
            answer = members.sync(*sync);
        } else {
            answer = members.leave(std::get<cg::Leave>(*what));
        }
        store(group);
    }
    store_members(group, members.changes());
    return answer;
}

cg::Refusal ConsumerGroups::commit(const cg::Commit& command, Group& group) {
    std::map<streaming::PartitionId, const cg::Position*> newest;
    for (const cg::Position& position : command.positions) {
        newest[position.partition] = &position;
    }
    std::size_t before = 0;
    std::size_t after = 0;
    for (const auto& [partition, position] : newest) {
        const auto found = group.positions.find(partition);
        before += found == group.positions.end() ? 0 : position_bytes_of(found->second);
        after += position_bytes_of(*position);
    }
    if (after > before + available_bytes(group, Budget::kOffsetBytes, group.position_bytes)) {
        return cg::Refusal::kOffsetsFull;
    }
    group.position_bytes = group.position_bytes - before + after;
    update_ledger(group, Budget::kOffsetBytes, {before, after});
    for (const auto& [partition, position] : newest) {
        cg::Position& kept = group.positions[partition];
        if (by_stream_.emplace(partition.stream, group.name).second ||
            first_unread(*position) < first_unread(kept)) {
            readers_.note_change(partition.stream);
        } else if (position->offset != kept.offset) {
            readers_.note_progress(partition.stream);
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
    for (const std::string& id : changes.statuses) {
        put_row<MemberStatusRow>(kv, member_key(group.id, kMemberStatusRow, id), members.at(id));
    }
    for (const std::string& id : changes.members) {
        if (const auto found = members.find(id); found != members.end()) {
            put_row<MemberRow>(kv, member_key(group.id, kMemberRow, id), found->second);
        } else {
            kv.erase(member_key(group.id, kMemberRow, id));
            kv.erase(member_key(group.id, kMemberStatusRow, id));
        }
    }
    if (changes.notify_waiters) {
        context_.out->ready_queues.push_back(cg::news_of(group.name));
    }
}

void ConsumerGroups::store(Group& group) {
    if (group.due != 0) {
        group.used_at = context_.now();
        deadlines_.erase({group.due, group.name});
    }
    group.due = group.membership.due();
    if (group.due != 0) {
        deadlines_.emplace(group.due, group.name);
    }
    const std::size_t before = std::exchange(group.member_bytes, group.membership.bytes());
    update_ledger(group, Budget::kGroupMemberBytes, {before, group.member_bytes});
    put_row<ConsumerGroupRow>(context_.kv, key_of(Table::kConsumerGroup, group.name), group);
}

void ConsumerGroups::drop_positions(Group& group,
                                    absl::FunctionRef<bool(const cg::Position&)> should_drop) {
    for (auto one = group.positions.begin(); one != group.positions.end();) {
        if (!should_drop(one->second)) {
            ++one;
            continue;
        }
        group.position_bytes -= position_bytes_of(one->second);
        update_ledger(group, Budget::kOffsetBytes, {position_bytes_of(one->second), 0});
        context_.kv.erase(position_key(group.id, one->first));
        const streaming::Id stream = one->first.stream;
        one = group.positions.erase(one);
        const auto other = group.positions.lower_bound({stream, 0});
        if (other == group.positions.end() || other->first.stream != stream) {
            by_stream_.erase({stream, group.name});
        }
        readers_.note_change(stream);
    }
}

void ConsumerGroups::erase(Group& group) {
    drop_positions(group, [](const cg::Position&) { return true; });
    for (const auto& [id, invited] : group.membership.members) {
        context_.kv.erase(member_key(group.id, kMemberRow, id));
        context_.kv.erase(member_key(group.id, kMemberStatusRow, id));
    }
    update_ledger(group, Budget::kGroupMemberBytes, {group.member_bytes, 0});
    update_ledger(group, Budget::kGroups, {1, 0});
    deadlines_.erase({group.due, group.name});
    reviews_.erase({group.review_at, group.name});
    context_.kv.erase(key_of(Table::kConsumerGroup, group.name));
    groups_.erase(groups_.find(group.name));
}

void ConsumerGroups::expire_offsets(Group& group) {
    const SetMs now = context_.now();
    const bool unused = group.membership.members.empty();
    const bool expires = unused && context_.below_level_22();
    drop_positions(group, [&](const cg::Position& position) {
        const SetMs at = position.committed_at;
        return (expires && now >= std::max(at, group.used_at) + cg::kOffsetRetentionMs) ||
               (now >= at + kUnknownStreamMs && !has_stream_(position.partition.stream));
    });
    if (unused && group.positions.empty()) {
        erase(group);
        return;
    }
    reviews_.erase({group.review_at, group.name});
    group.review_at = now + kGroupReviewMs;
    reviews_.emplace(group.review_at, group.name);
    store(group);
}

void ConsumerGroups::evict_unused_group(std::string_view tenant) {
    constexpr std::size_t kOffsetBytesOfGroup = 128U << 10;  // enough for the largest stream
    if (context_.below_level_22() ||
        (admits(context_, claim_of(context_, Budget::kGroups, tenant), 1) &&
         admits(context_, claim_of(context_, Budget::kOffsetBytes, tenant), kOffsetBytesOfGroup))) {
        return;
    }
    Group* longest = nullptr;
    SetMs since = context_.now();
    for (auto& [name, group] : groups_) {
        if (group.tenant != tenant || !group.membership.members.empty() || group.used_at >= since ||
            context_.is_ghost(name)) {
            continue;
        }
        SetMs used_at = group.used_at;
        for (auto at = group.positions.begin(); at != group.positions.end() && used_at < since;
             ++at) {
            used_at = std::max(used_at, at->second.committed_at);
        }
        if (used_at < since) {
            since = used_at;
            longest = &group;
        }
    }
    if (longest != nullptr &&
        context_.now() >= since + context_.downtime_since(since) + cg::kOffsetRetentionMs) {
        context_.lose(Loss::kGroupsFull, longest->name, longest->positions.size());
        erase(*longest);
    }
}

streaming::Unread ConsumerGroups::unread(streaming::Id stream) const {
    streaming::Unread all;
    for (auto named = by_stream_.lower_bound({stream, ""});
         named != by_stream_.end() && named->first == stream; ++named) {
        const auto& positions = groups_.at(named->second).positions;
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

void ConsumerGroups::step() {
    constexpr std::size_t kRowsOfGroup = 16;  // the cost of visiting a group, in rows
    if (!deadlines_.empty()) {
        advance_clock();
    }
    std::size_t rows = 0;
    while (rows < kGroupStepRows && !deadlines_.empty() &&
           std::max(deadlines_.begin()->first, clock_.grace_until) <= clock_.served) {
        Group& group = groups_.at(deadlines_.begin()->second);
        rows += kRowsOfGroup + group.membership.members.size();
        Rebalancer members(group.membership, clock_.served, 0);
        members.expire();
        store_members(group, members.changes());
        store(group);
    }
    while (rows < kGroupStepRows && !reviews_.empty() &&
           reviews_.begin()->first <= context_.now()) {
        Group& group = groups_.at(reviews_.begin()->second);
        rows += kRowsOfGroup + group.positions.size();
        expire_offsets(group);
    }
}

SetMs ConsumerGroups::next_timer() const {
    const SetMs review_at = reviews_.empty() ? 0 : reviews_.begin()->first;
    if (deadlines_.empty()) {
        return review_at;
    }
    const ServedMs due = std::max({deadlines_.begin()->first, clock_.grace_until, clock_.served});
    return earlier(review_at, clock_.read_at + std::min(due - clock_.served, kClockReadMs));
}

std::optional<std::string> ConsumerGroups::read(std::string_view record_key) const {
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
            view.positions = positions_in(group.positions, {});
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
