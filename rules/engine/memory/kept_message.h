// A message as it waits in the state of a key for a later run of its rule. Pure.
#pragma once

#include <cstdint>
#include <vector>

#include "core/keyed/model.h"
#include "rules/engine/evaluation.h"
#include "rules/engine/message_view.h"

namespace causeway::rules {

// What keyed::SavedMessage::encoded_for_rules holds. `view` points into the other members, so it is
// not copied.
struct KeptMessage {
    KeptMessage() = default;
    KeptMessage(const KeptMessage&) = delete;
    KeptMessage& operator=(const KeptMessage&) = delete;

    MessageView view;
    bool is_event = false;
    EventView event;
    std::vector<UserProperty> properties;
    std::vector<std::uint64_t> trail;
    std::vector<Failure> failures;
};

[[nodiscard]] keyed::SavedMessage keep_message(const MessageView& message, bool with_payload);
// False: `message` is damaged. The views in `out` point into `message`.
[[nodiscard]] bool read_kept_message(const keyed::SavedMessage& message, KeptMessage& out);

}  // namespace causeway::rules
