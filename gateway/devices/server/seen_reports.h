// Collects when the devices of one loop were connected, and tells the sets of their records in
// batches (docs/decisions/0075-last-seen.md). A device waits at most once, with its latest time
// and the certificate of its latest login. Each set has at most one command in flight, so a set
// that is slow holds back no other.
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

    struct Certificate {
        std::array<unsigned char, SeenCertificate::kFingerprintBytes> fingerprint{};
        std::uint64_t ends_s = 0;
        std::optional<MonoMs> shown_at{};  // nothing: the login is not new
    };

    // Call once, before anything else. The submitter must outlive this object.
    void attach(Submitter& submitter) { submitter_ = &submitter; }

    // Effect: the device's set will be told that it was connected at `now`. If kWaitingMax other
    // devices wait, the note is dropped and counted.
    void note(std::string_view key, MonoMs now) { add(key, {now, nullptr}, now); }
    // The same for a connection with a certificate.
    void note(std::string_view key, const Certificate& certificate, MonoMs now) {
        add(key, {now, std::make_unique<Certificate>(certificate)}, now);
    }  // NOLINT(clang-analyzer-cplusplus.NewDeleteLeaks): add() owns the certificate.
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
    [[nodiscard]] bool idle() const { return waiting_ == 0 && commands_in_flight_ == 0; }
    [[nodiscard]] bool hurries() const { return hurries_; }
    [[nodiscard]] std::uint64_t dropped() const { return dropped_; }

private:
    struct Sighting {
        MonoMs at = 0;
        std::unique_ptr<Certificate> certificate;  // null: none was shown
    };
    struct ForSet {
        absl::btree_map<std::string, Sighting, std::less<>> waiting;
        // The next command goes on after this key, so devices that keep coming starve no others.
        std::string cursor;
        std::vector<std::pair<std::string, Sighting>> in_flight;
        MonoMs sent_at = 0;
        MonoMs due_at = 0;

        [[nodiscard]] bool wants_to_send() const { return !waiting.empty() && in_flight.empty(); }
    };

    void add(std::string_view key, Sighting seen, MonoMs now);
    void send_to(GroupId set, ForSet& reports, MonoMs now);

    Submitter* submitter_ = nullptr;
    std::map<GroupId, ForSet> sets_;
    std::size_t waiting_ = 0;
    std::size_t commands_in_flight_ = 0;
    std::uint64_t dropped_ = 0;
    bool hurries_ = false;
};

}  // namespace causeway::net
