// Holds the shadows of a set's devices (INV-shadow-version). Each is one row. Apply thread only.
#pragma once

#include <optional>
#include <string_view>

#include "core/shadow/search.h"
#include "core/shadow/texts.h"
#include "core/state/shadow/notifier.h"
#include "core/state/shadow/table.h"

namespace causeway::state {

class Shadows {
public:
    Shadows(Context& context, ShadowTable& table, ShadowNotifier& notifier)
        : context_(context), table_(table), notifier_(notifier) {}

    // The JSON of an answer that is no rejection is made only for a sender who waits for it.
    shadow::Answer apply(const shadow::Request& request, const shadow::GetShadow& get);
    shadow::Answer apply(const shadow::Request& request, const shadow::UpdateShadow& update);
    shadow::Answer apply(const shadow::Request& request, const shadow::DeleteShadow& removal);

    // Erases all shadows of the device, without any notification.
    void erase_device_rows(std::string_view device);
    void erase_row(std::string_view key);
    [[nodiscard]] shadow::Answer list_shadows(std::string_view device) const;
    // Tries the conditions on the shadows of these devices, up to shadow::kSliceBytesMax.
    [[nodiscard]] shadow::SearchSlice search(const shadow::Search& asked,
                                             RecordsFound devices) const;

private:
    [[nodiscard]] shadow::Stamp timestamp_and_token_of(const shadow::Request& request) const {
        return {context_.date() / 1000, request.token};
    }
    // Returns the version from which a new named shadow counts on; nullopt if the device has too
    // many named shadows.
    std::optional<std::uint64_t> admit_new_named_shadow(std::string_view device);
    void store_and_notify(const shadow::Request& request, const ShadowTable::StoredRow& stored_row,
                          const shadow::ShadowRow& before, const shadow::ShadowRow& after);
    shadow::Answer publish_accepted(const shadow::Request& request, std::string_view topic_suffix,
                                    ShadowNotifier::PayloadMaker text);

    Context& context_;
    ShadowTable& table_;
    ShadowNotifier& notifier_;
};

}  // namespace causeway::state
