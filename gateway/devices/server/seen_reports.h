// Collects when the devices of one loop were connected, and tells the sets of their records in
// batches (docs/decisions/0075-last-seen.md). A device waits at most once, with its latest time,
// the certificate of its latest login, and its events. Unproven events wait apart, so that a flood
// of them delays no others. Each set has at most one command in flight, so a set that is slow holds
// back no other.
//
// SeenFeed drives it. Deterministic; the loop's thread only.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <absl/container/btree_map.h>

#include "core/base/time.h"
#include "core/message/device_history.h"
#include "core/message/seen.h"
#include "core/message/submitter.h"

namespace causeway::net {

class SeenReports {
public:
    // The slot in the tags of this object's commands; no connection has that slot.
    static constexpr std::uint32_t kSlot = ~3U;
    // A set gets a command this long after its last answer, or after the first note for it.
    static constexpr MonoMs kPauseMs = 1'000;
    // While a full command waits, the pause is ten times the wait for the last answer, between this
    // and kPauseMs. So a backlog gives way to the other work of a busy set.
    static constexpr MonoMs kPauseMinMs = 100;
    static constexpr std::size_t kWaitingMax = 1U << 20;
    static constexpr std::size_t kUnprovenWaitingMax = 4'096;  // devices, beside those
    static constexpr std::size_t kEventsOfRingMax = 16;        // that wait for one device
    static constexpr std::size_t kEventBytesMax = 64U << 20;   // that wait for all devices

    struct Certificate {
        std::array<unsigned char, SeenCertificate::kFingerprintBytes> fingerprint{};
        std::uint64_t ends_s = 0;
        std::optional<MonoMs> shown_at{};  // nothing: the login is not new
    };

    // `random` must be unrelated to that of any other loop.
    explicit SeenReports(std::uint64_t random = 0) : last_report_(random >> 1U) {}
    // Call once, before anything else. The submitter must outlive this object.
    void attach(Submitter& submitter) { submitter_ = &submitter; }

    // Effect: the device's set will be told that it was connected at `now`. If kWaitingMax other
    // devices wait, the note is dropped and counted.
    void note(std::string_view key, MonoMs now) { add(key, {now, nullptr}, now); }
    // The same for a connection with a certificate.
    void note(std::string_view key, const Certificate& certificate, MonoMs now) {
        add(key, {now, std::make_unique<Certificate>(certificate)}, now);
    }  // NOLINT(clang-analyzer-cplusplus.NewDeleteLeaks): add() owns the certificate.
    // Effect: the device's set will keep the event, whose `last_ms` is now. It is dropped if too
    // much waits.
    void note(std::string_view key, const DeviceEvent& event);
    // Effect: submits the commands that are due.
    void send(MonoMs now);
    // `code` is nullopt if the result was lost. Unless it is kOk, the devices are reported again.
    void on_result(const CommandTag& tag, std::optional<ResultCode> code, MonoMs now);
    // Effect: there are no more pauses, and what a set does not take is dropped and counted. For a
    // loop that is about to end.
    void hurry() { hurries_ = true; }

    // When send() is wanted, which may be in the past; 0: not before the next note or result.
    [[nodiscard]] MonoMs deadline() const;
    // Whether a note of this device waits or is in flight.
    [[nodiscard]] bool holds(std::string_view key) const;
    // Whether nothing waits and nothing is in flight.
    [[nodiscard]] bool idle() const {
        return waiting_ == 0 && unproven_waiting_ == 0 && commands_in_flight_ == 0;
    }
    [[nodiscard]] bool hurries() const { return hurries_; }
    [[nodiscard]] std::uint64_t dropped() const { return dropped_; }

private:
    struct Sighting {
        std::optional<MonoMs> at;                  // nothing: it was only refused
        std::unique_ptr<Certificate> certificate;  // null: none was shown
        std::string events{};                      // encoded
        bool is_unproven = false;
    };
    struct Line {
        absl::btree_map<std::string, Sighting, std::less<>> waiting;
        // The next command goes on after this key, so devices that keep coming starve no others.
        std::string cursor;
    };
    struct ForSet {
        Line proven;
        Line unproven;
        std::vector<std::pair<std::string, Sighting>> in_flight;
        MonoMs sent_at = 0;
        MonoMs due_at = 0;

        [[nodiscard]] bool waits() const {
            return !proven.waiting.empty() || !unproven.waiting.empty();
        }
        [[nodiscard]] bool wants_to_send() const { return waits() && in_flight.empty(); }
    };

    void add(std::string_view key, Sighting seen, MonoMs now);
    // Takes the device after the cursor out of the line, which must not be empty.
    std::pair<std::string, Sighting> take_next(Line& line);
    // Effect: moves up to `count` devices of the line into the set's next command.
    void fill(GroupId set, Line& line, std::size_t count, MonoMs now);
    void send_to(GroupId set, ForSet& reports, MonoMs now);

    Submitter* submitter_ = nullptr;
    std::map<GroupId, ForSet> sets_;
    std::size_t waiting_ = 0;
    std::size_t unproven_waiting_ = 0;
    std::size_t event_bytes_ = 0;
    std::uint64_t last_report_;
    std::size_t commands_in_flight_ = 0;
    std::uint64_t dropped_ = 0;
    bool hurries_ = false;
};

}  // namespace causeway::net
