#include "test/sim/history/stream_check.h"

#include <algorithm>
#include <set>
#include <sstream>
#include <tuple>

namespace causeway::sim {
namespace {

class StreamCheck {
public:
    explicit StreamCheck(const StreamHistory& history) : history_(history) {}

    std::vector<std::string> run() {
        for (const auto& placement : history_.placements) {
            place(placement.partition, placement.offset, placement.id);
            logs_[placement.partition].bounds.push_back({placement.at, 0, placement.offset + 1});
        }
        for (const Read& read : history_.reads) {
            for (const auto& [offset, id] : read.ids) {
                place(read.partition, offset, id);
            }
            logs_[read.partition].bounds.push_back({read.span.done, read.start, read.end});
        }
        for (auto& [partition, log] : logs_) {
            check_log(partition, log);
        }
        check_writes();
        for (const Read& read : history_.reads) {
            check_bounds(read);
            check_gaps(read);
        }
        check_generations();
        for (const auto& resumption : history_.resumptions) {
            check_offset(resumption);
        }
        return std::move(violations_);
    }

private:
    using Partition = StreamHistory::Partition;
    using Read = StreamHistory::Read;
    using Write = StreamHistory::Write;
    struct Seen {
        std::uint64_t at = 0;
        std::uint64_t start = 0;
        std::uint64_t end = 0;
    };
    // All that anybody saw of a partition.
    struct Log {
        std::map<std::uint64_t, std::uint64_t> ids;   // by offset
        std::map<std::string, std::uint64_t> newest;  // offsets, by key
        std::vector<Seen> bounds;
    };

    void violate(const std::string& rule, const auto&... words) {
        if (broken_.insert(rule).second) {
            std::ostringstream text;
            ((text << rule << ": ") << ... << words);
            violations_.push_back(text.str());
        }
    }
    [[nodiscard]] const StreamHistory::Stream& stream_of(const Partition& partition) const {
        return history_.streams.at(partition.first);
    }
    [[nodiscard]] std::string text(const Partition& partition, std::uint64_t offset) const {
        std::ostringstream out;
        out << "offset " << offset << " of " << stream_of(partition).name << "/"
            << partition.second;
        return out.str();
    }
    [[nodiscard]] const Write* write_of(const Partition& partition, std::uint64_t id) const {
        const auto found = history_.writes.find({stream_of(partition).name, id});
        return found == history_.writes.end() ? nullptr : &found->second;
    }

    void place(const Partition& partition, std::uint64_t offset, std::uint64_t id) {
        const std::uint64_t first = logs_[partition].ids.try_emplace(offset, id).first->second;
        if (first != id) {
            violate("reused", text(partition, offset), " has the ids ", first, " and ", id);
        }
    }

    void check_log(const Partition& partition, Log& log) {
        const StreamHistory::Stream& stream = stream_of(partition);
        std::map<std::string, std::uint64_t> last_of_flow;
        for (const auto& [offset, id] : log.ids) {
            const Write* write = write_of(partition, id);
            if (write == nullptr || write->refused) {
                violate("phantom", "id ", id, " is at ", text(partition, offset));
                continue;
            }
            log.newest[write->key] = offset;
            if (!seen_.emplace(stream.name, id).second) {
                if (write->once) {
                    violate("twice", "id ", id, " is again at ", text(partition, offset));
                }
            } else if (!write->flow.empty() && std::exchange(last_of_flow[write->flow], id) > id) {
                violate("order", "id ", id, " is behind a later one, at ", text(partition, offset));
            }
            for (const auto& deletion : history_.deletions) {
                if (write->once && write->span.done < deletion.call &&
                    deletion.revision < stream.first_revision && deletion.name == stream.name) {
                    violate("namesake", "id ", id, " outlives its stream at ",
                            text(partition, offset));
                }
            }
        }
    }

    void check_writes() {
        for (const auto& [which, write] : history_.writes) {
            const bool seen = seen_.contains(which);
            if (write.out_of_sequence) {
                violate("sequence", "id ", which.second, " is refused by ", which.first);
            }
            if (!seen && write.owed && write.span.done != StreamHistory::kNever) {
                violate("lost", "id ", which.second, " is not in ", which.first);
            }
            if (!seen && write.tombstone && !write.refused) {
                maybe_buried_.emplace(which.first, write.key);
            }
        }
    }

    void check_bounds(const Read& read) {
        const auto asked = history_.truncated.find(read.partition);
        if (!stream_of(read.partition).expires &&
            read.start > (asked == history_.truncated.end() ? 0 : asked->second)) {
            violate("lost", "all before ", text(read.partition, read.start), " is gone");
        }
        if (!read.logged && read.from <= read.end) {
            return;
        }
        for (const Seen& seen : logs_.at(read.partition).bounds) {
            if (seen.at >= read.span.call) {
                continue;
            }
            if (read.logged && (read.start < seen.start || read.end < seen.end)) {
                violate("bounds", text(read.partition, seen.start), " to ", seen.end, " became ",
                        read.start, " to ", read.end);
            }
            if (read.from > read.end && read.from <= seen.end) {
                violate("beyond", text(read.partition, read.from), " is refused at ",
                        read.span.done, ", but the end was ", seen.end);
            }
        }
    }

    void check_gaps(const Read& read) {
        const StreamHistory::Stream& stream = stream_of(read.partition);
        Log& log = logs_.at(read.partition);
        std::set<std::string> keys;  // that this fetch has brought so far
        for (std::uint64_t offset = read.from; offset < read.next; ++offset) {
            const bool there = read.ids.contains(offset);
            if (!there && !stream.compacts) {
                violate("lost", "a fetch skips ", text(read.partition, offset));
            }
            const Write* write = stream.compacts && log.ids.contains(offset)
                                     ? write_of(read.partition, log.ids.at(offset))
                                     : nullptr;
            if (write == nullptr) {
                continue;
            }
            const bool needed = write->tombstone
                                    ? keys.contains(write->key)
                                    : !maybe_buried_.contains({stream.name, write->key});
            if (there) {
                keys.insert(write->key);
            } else if (needed && log.newest[write->key] == offset) {
                violate("compacted", text(read.partition, offset), " was the newest of its key");
            }
        }
    }

    void check_generations() {
        std::map<std::tuple<std::string, std::uint32_t, std::uint32_t>, std::string> owners;
        for (const auto& grant : history_.grants) {
            for (const std::uint32_t index : grant.partitions) {
                const auto owner =
                    owners.try_emplace({grant.group, grant.generation, index}, grant.member).first;
                if (owner->second != grant.member) {
                    violate("generation", grant.member, " has a partition of ", owner->second);
                }
            }
            for (const auto& commit : history_.commits) {
                if (commit.span.done != StreamHistory::kNever && commit.span.call > grant.at &&
                    commit.generation < grant.generation && commit.group == grant.group) {
                    violate("generation", commit.generation, " of ", grant.group, " commits after ",
                            grant.generation, " has begun");
                }
            }
        }
    }

    void check_offset(const StreamHistory::Resumption& read) {
        const auto is_its = [&](const StreamHistory::Commit& commit) {
            return commit.partition == read.partition && commit.group == read.group;
        };
        const auto& all = history_.commits;
        const bool none = read.commit == StreamHistory::kNever;
        if (!none && (read.commit >= all.size() || !is_its(all[read.commit]) ||
                      all[read.commit].refused || all[read.commit].offset != read.offset)) {
            violate("offset", read.group, " has not committed ", text(read.partition, read.offset));
            return;
        }
        for (const auto& later : all) {
            if (later.span.done < read.call && is_its(later) &&
                (none || all[read.commit].span.done < later.span.call)) {
                violate("offset", read.group, " has lost ", text(read.partition, later.offset));
            }
        }
    }

    const StreamHistory& history_;
    std::map<Partition, Log> logs_;
    std::set<std::pair<std::string, std::uint64_t>> seen_;
    // Streams and keys with a tombstone that may have come and gone unseen.
    std::set<std::pair<std::string, std::string>> maybe_buried_;
    std::set<std::string> broken_;
    std::vector<std::string> violations_;
};

}  // namespace

std::vector<std::string> check_streams(const StreamHistory& history) {
    return StreamCheck(history).run();
}

}  // namespace causeway::sim
