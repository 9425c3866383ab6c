// The last connects, disconnects and refusals that one gateway loop has seen, in fixed memory.
// Pure.
//
// An event is filed under its client id, else under the name that the client showed, else under its
// address. That key chooses one shelf (a hash bucket of 32 events), and adding and finding touch no
// other. A full shelf drops the oldest event of its most frequent cause, so a storm of events
// displaces its own kind.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "gateway/access/history/cause.h"

namespace causeway::history {

inline constexpr std::size_t kIdBytesMax = 128;
inline constexpr std::size_t kEventsOfKeyMax = 12;
// An event that repeats within this time is only counted, and not stored again.
inline constexpr std::uint64_t kFoldMs = 300'000;

enum class Kind : std::uint8_t { kConnected, kDisconnected, kRefused };

// One connect, disconnect or refusal. None of its texts may hold a secret.
template <typename Text>
struct Occurrence {
    Kind kind = Kind::kRefused;
    Cause cause = Cause::kUnknown;  // not of kConnected
    std::uint8_t code = 0;          // the protocol's; 0: none
    Text client_id{};
    Text name{};  // of its device, certificate or key; in a refusal only claimed
    Text detail{};
    Text address{};
    Text listener{};
    std::uint64_t epoch = 0;    // 0: it never had the session
    std::uint64_t time_ms = 0;  // since 1970
};
using Note = Occurrence<std::string_view>;

// An occurrence with its repeats. `epoch` and `time_ms` are those of the last repeat.
struct Event : Occurrence<std::string> {
    std::uint64_t first_epoch = 0;
    std::uint64_t first_ms = 0;
    std::uint64_t count = 1;
    bool client_id_cut = false;
    std::string node;  // set when the events of several nodes are gathered
};

class History {
public:
    // `events_max` is rounded up to whole shelves, which take memory from their first use; 0:
    // nothing is kept.
    History(std::size_t events_max, std::uint64_t seed);
    ~History();

    // Effect: stores the event, with long texts truncated. A refusal is also filed under its name.
    // The string that `note.listener` views must outlive the history.
    void add(const Note& note);

    // The events filed under `key`, in no particular order.
    [[nodiscard]] std::vector<Event> of(std::string_view key) const;
    // Events of this key up to this time may have been pushed out by those of others; 0: none were.
    [[nodiscard]] std::uint64_t forgotten_ms(std::string_view key) const;
    // The newest refusals whose client id, name or address begins with `prefix`, newest first.
    // Reads all shelves.
    [[nodiscard]] std::vector<Event> refusals(std::string_view prefix, std::size_t limit) const;
    [[nodiscard]] std::size_t memory_bytes() const;

private:
    struct Record;
    struct Shelf;

    void file(std::string_view key, const Record& record);

    std::vector<std::unique_ptr<Shelf>> shelves_;
    std::size_t shelves_used_ = 0;
    std::uint64_t seed_;
};

}  // namespace causeway::history
