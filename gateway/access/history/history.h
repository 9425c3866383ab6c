// The last connects, disconnects, refusals and denials that one gateway loop has seen, in fixed
// memory. Pure.
//
// An event is filed under its client id and under the name of its device. One that has neither is
// filed under its address. That key chooses one shelf (a hash bucket of 32 events), and adding and
// finding touch no other. A full shelf drops the oldest event of its most frequent cause, so a
// storm of events displaces its own kind. A client's denials displace only its earlier ones, once
// it has kDenialsOfClientMax on a shelf.
#pragma once

#include <compare>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "gateway/access/auth/objection.h"
#include "gateway/access/history/cause.h"

namespace causeway::history {

inline constexpr std::size_t kIdBytesMax = 128;
inline constexpr std::size_t kEventsOfKeyMax = 12;
inline constexpr std::size_t kDenialsOfClientMax = 4;
// An event that repeats within this time is only counted, and not stored again.
inline constexpr std::uint64_t kFoldMs = 300'000;

// kDenied: a publish, subscription or will was turned down, and the connection went on.
enum class Kind : std::uint8_t { kConnected, kDisconnected, kRefused, kDenied };

// What a client speaks, and as whom it has logged in.
struct Client {
    enum class Protocol : std::uint8_t { kUnknown, kMqtt31, kMqtt311, kMqtt5, kHttp, kCoap };
    enum class Login : std::uint8_t { kNone, kDevice, kUser };

    Protocol protocol = Protocol::kUnknown;
    bool websocket = false;
    Login login = Login::kNone;

    auto operator<=>(const Client&) const = default;  // NOLINT(modernize-use-nullptr)
};

// One connect, disconnect, refusal or denial. None of its texts may hold a secret.
template <typename Text>
struct Occurrence {
    Kind kind = Kind::kRefused;
    Cause cause = Cause::kUnknown;  // not of kConnected
    std::uint8_t code = 0;          // the protocol's; 0: none
    Text client_id{};
    Text name{};    // of its device, certificate or key; in a refusal only claimed
    Text detail{};  // with an objection, the topic or filter that was denied
    Text address{};
    Text listener{};
    std::uint64_t epoch = 0;    // 0: it never had the session
    std::uint64_t time_ms = 0;  // by the boot clock; a date once it has left its node
    Client client{};
    auth::Objection objection{};  // also of a refusal or disconnect that a denial has caused
    Text matched{};               // the filter of the objection's permission; empty: unknown

    [[nodiscard]] bool is_denial() const {
        return kind == Kind::kDenied || objection.kind != auth::Objection::Kind::kNone;
    }
    // The key of the device or user as which it has logged in; empty: none.
    [[nodiscard]] std::string_view device() const {
        if (client.login == Client::Login::kNone) {
            return {};
        }
        return name.empty() ? client_id : name;
    }
};
using Note = Occurrence<std::string_view>;

// An occurrence with its repeats. `epoch` and `time_ms` are those of the last repeat.
struct Event : Occurrence<std::string> {
    std::uint64_t first_epoch = 0;
    std::uint64_t first_ms = 0;
    std::uint64_t count = 1;
    bool client_id_cut = false;
    bool detail_cut = false;
    std::string node;  // set when the events of several nodes are gathered
};

// The start of the text, with at most so many bytes and no part of a character.
[[nodiscard]] std::string_view cut_to(std::string_view text, std::size_t bytes_max);

class History {
public:
    // `events_max` is rounded up to whole shelves, which take memory from their first use; 0:
    // nothing is kept.
    History(std::size_t events_max, std::uint64_t seed);
    ~History();

    // Effect: stores `count` repeats of the event, with long texts truncated. The string that
    // `note.listener` views must outlive the history.
    void add(const Note& note, std::uint32_t count = 1);

    // Effect: drops the events whose client id or name is one of these. Reads all shelves.
    void forget(const std::set<std::string, std::less<>>& names);

    // The events filed under `key`, the one that was last added or repeated first.
    [[nodiscard]] std::vector<Event> of(std::string_view key) const;
    // Events of this key up to this time may have been pushed out by those of others; 0: none were.
    [[nodiscard]] std::uint64_t forgotten_ms(std::string_view key) const;
    // The newest refusals whose client id, name or address begins with `prefix`, newest first.
    // Reads all shelves.
    [[nodiscard]] std::vector<Event> refusals(std::string_view prefix, std::size_t limit) const;
    // As refusals(), for the events that are denials.
    [[nodiscard]] std::vector<Event> denials(std::string_view prefix, std::size_t limit) const;
    [[nodiscard]] std::size_t memory_bytes() const;

private:
    struct Record;
    struct Shelf;

    // `sender`: as in Shelf::senders.
    void file(std::string_view key, const Record& record, std::uint32_t sender);
    [[nodiscard]] std::vector<Event> newest(bool (*wanted)(const Record&), std::string_view prefix,
                                            std::size_t limit) const;

    std::vector<std::unique_ptr<Shelf>> shelves_;
    std::size_t shelves_used_ = 0;
    std::uint64_t seed_;
};

}  // namespace causeway::history
