// Applies EraseDevices: one slice of the search for what devices have left in a set
// (docs/decisions/0106-erasure.md). It has no state of its own. Apply thread only.
#pragma once

#include <string>

#include "core/message/erasure.h"
#include "core/state/erased_names.h"
#include "core/state/fences.h"
#include "core/state/keyed_state.h"
#include "core/state/session/retained.h"
#include "core/state/session/session_parts.h"
#include "core/state/shadow/service.h"

namespace causeway::state {

class Erasing {
public:
    struct Uses {
        SessionParts& sessions;
        Retained& retained;
        KeyedState& keyed_state;
        ShadowService& shadows;
        Fences& fences;
        const WorkList& work_list;
    };
    // The command must outlive this object.
    Erasing(Context& context, const Uses& uses, const EraseDevices& command)
        : context_(context), uses_(uses), command_(command), names_(command.devices) {}

    // Effect: `detail` gets the ErasedSlice. Returns kInvalid below kLevelOfErasure.
    ResultCode apply(std::string& detail);

private:
    // Each of these four returns whether its stage is over.
    bool erase_sessions();
    bool erase_retained();
    bool erase_rule_keys();
    [[nodiscard]] bool are_inboxes_purged() const;
    // Removes what can be found by a device's key, or is in small lists.
    void erase_by_key();
    [[nodiscard]] bool is_of_erased_device(const Session& session) const;
    // `row` is the key of a row of Table::kKeptKey, and ends with the rule's `key`.
    [[nodiscard]] bool is_rule_key_of_erased_device(std::string_view row,
                                                    std::string_view key) const;
    [[nodiscard]] bool has_other_clients_session(std::string_view client_id) const;
    // Whether the longest client's name with which the topic or key begins is not that of an
    // erased device. `sender` is the client that has last written there, or empty.
    [[nodiscard]] bool is_below_other_client(std::string_view text, std::string_view sender) const;

    Context& context_;
    Uses uses_;
    const EraseDevices& command_;
    ErasedNames names_;
    ErasedSlice slice_;
};

}  // namespace causeway::state
