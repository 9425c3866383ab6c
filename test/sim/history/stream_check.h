// Judges what clients saw of streams and consumer groups. A violation begins with its rule:
//
//   reused      An offset has one record, in every acknowledgement and every fetch.
//   twice       A record that was written once, or idempotently, has one offset.
//   phantom     What is read was written to that stream, and was not refused.
//   order       The records of one flow first appear in the order of their ids.
//   sequence    A producer's oldest unacknowledged batch is never refused for its sequence.
//   lost        A fetch skips no offset, a start rises only for a reason, and what is owed is seen.
//   compacted   Only a record with a newer one of its key goes, and a tombstone goes last.
//   bounds      A partition's start and end never fall.
//   beyond      No offset up to an end that was seen is refused as being behind the end.
//   namesake    What was acknowledged before a deletion is in no later stream of that name.
//   generation  It gives a partition to one member, and commits nothing once a later one is known.
//   offset      A group's offset is that of a commit which no other has certainly followed.
//
// It does not judge when retention or compaction strikes, or whether a set was really full.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

namespace causeway::sim {

struct StreamHistory {
    static constexpr std::uint64_t kNever = ~std::uint64_t{0};
    using Partition = std::pair<std::uint64_t, std::uint32_t>;  // the stream's id, and the index
    // Of a request, in microseconds.
    struct Span {
        std::uint64_t call = 0;
        std::uint64_t done = kNever;  // kNever: it was refused, or nobody knows
    };

    struct Stream {
        std::string name{};
        std::uint64_t first_revision = 0;
        bool expires = false;
        bool compacts = false;
    };
    struct Write {
        Span span{};
        std::string flow{};  // empty: it has no place in an order
        std::string key{};   // only compaction needs it
        bool tombstone = false;
        bool once = true;
        bool refused = false;          // every time that it was sent
        bool out_of_sequence = false;  // though all before it were acknowledged
        bool owed = false;             // it must be seen, if it is done
    };
    // An acknowledgement that names the offset.
    struct Placement {
        Partition partition{};
        std::uint64_t offset = 0;
        std::uint64_t id = 0;
        std::uint64_t at = 0;
    };
    struct Read {
        Partition partition{};
        Span span{};
        std::uint64_t start = 0;
        std::uint64_t end = 0;
        bool logged = false;     // else the bounds may be old
        std::uint64_t from = 0;  // behind `end`: it was refused for that
        std::uint64_t next = 0;
        std::map<std::uint64_t, std::uint64_t> ids{};  // by offset
    };
    struct Deletion {
        std::string name{};
        std::uint64_t call = 0;
        std::uint64_t revision = 0;
    };
    struct Grant {
        std::string group{};
        std::uint32_t generation = 0;
        std::string member{};
        std::vector<std::uint32_t> partitions{};
        std::uint64_t at = 0;
    };
    struct Commit {
        std::string group{};
        Partition partition{};
        Span span{};
        std::uint64_t offset = 0;
        std::uint32_t generation = 0;
        bool refused = false;
    };
    struct Resumption {
        std::string group{};
        Partition partition{};
        std::uint64_t call = 0;
        std::uint64_t offset = 0;
        std::uint64_t commit = kNever;  // its place, which was its note; kNever: no offset
    };

    std::map<std::uint64_t, Stream> streams{};                        // by id
    std::map<std::pair<std::string, std::uint64_t>, Write> writes{};  // by stream and record id
    std::vector<Placement> placements{};
    std::vector<Read> reads{};
    std::map<Partition, std::uint64_t> truncated{};  // the highest offset that was asked for
    std::vector<Deletion> deletions{};
    std::vector<Grant> grants{};
    std::vector<Commit> commits{};
    std::vector<Resumption> resumptions{};
};

// The history must end with a logged read and a whole fetch of every partition. The first violation
// of each rule is told.
[[nodiscard]] std::vector<std::string> check_streams(const StreamHistory& history);

}  // namespace causeway::sim
