// Decides which new messages of one loop are traced, and gives them their marks. Pure; one thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

#include "core/base/random.h"
#include "core/base/time.h"
#include "core/trace/notes.h"

namespace causeway::trace {

// A message as it comes into the hub.
struct Newcomer {
    std::string_view client_id;
    std::string_view topic;
    std::string_view traceparent{};  // whatever the sender wrote
    std::string_view way{};          // for people: the protocol
    std::size_t payload_bytes = 0;
    std::uint8_t qos = 1;
};

class Marker {
public:
    // Without a recorder it marks nothing. No two markers of a cluster may have the same seed.
    explicit Marker(Recorder* recorder = nullptr, std::uint64_t seed = 0);

    // The recorder's current selection.
    const Selection& selection() {
        if (recorder_ != nullptr && recorder_->selection_version() != version_) {
            refresh();
        }
        return selection_;
    }
    // False: mark() need not be called.
    bool looks(bool may_have_traceparent) {
        const Selection& now = selection();
        return now.one_in != 0 || !now.wanted.empty() ||
               (may_have_traceparent && now.follow_traceparent);
    }
    // Effect: if the message is to be traced, its step kReceived is noted.
    std::optional<Mark> mark(const Newcomer& message, MonoMs now, Notes& notes);

private:
    struct Rate {
        std::uint64_t second = 0;
        std::uint64_t marks = 0;
    };

    void refresh();
    bool has_room(Rate& rate, MonoMs now);
    Mark new_mark(const std::optional<Parent>& parent);

    Recorder* recorder_;
    std::uint64_t version_ = ~std::uint64_t{0};
    Selection selection_;
    Random random_;
    // Separate rates, so that clients that sample everything cannot starve an operator's trace.
    Rate wanted_;
    Rate sampled_;
};

}  // namespace causeway::trace
