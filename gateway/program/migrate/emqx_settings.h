// EMQX's listeners and limits, as its files set them or as EMQX 5.8 has them by default. A value
// stays in the list until somebody takes it, and what nobody takes gets a note. Internal to the
// module.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "gateway/program/migrate/draft.h"
#include "gateway/program/migrate/emqx_inputs.h"

namespace causeway::migrate {

inline constexpr std::string_view kEmqxSectionsRead =
    "listeners mqtt delayed retainer flapping_detect";

struct EmqxValue {
    Place place;
    std::string text;         // A list has blanks between its items.
    bool is_written = false;  // false: it is EMQX's default
    bool is_object = false;
};

// The settings of kEmqxSectionsRead by their whole paths, such as "mqtt.max_inflight". A later file
// changes only the values that it names.
class EmqxValues {
public:
    // `of_defaults` is the place of notes on what no file sets.
    EmqxValues(const std::vector<EmqxSettings>& files, Place of_defaults);

    EmqxValue take(const std::string& path, std::string_view by_default = "");
    // Effect: takes all that is below `path`. Returns the values by their paths from there.
    std::map<std::string, EmqxValue> take_below(const std::string& path);
    // The keys of the object at `path`.
    [[nodiscard]] std::set<std::string> keys_of(const std::string& path) const;

private:
    void add(const Place& place, const std::string& path, const rules::Block& block);

    std::map<std::string, EmqxValue> values_;
    Place of_defaults_;
};

// Effect: notes that the result lacks something. What no file asks for is only a warning, since
// most brokers never use it.
void note_lack(Draft& draft, const EmqxValue& value, const std::string& text);

// What a limit such as 1000, "1MB", "100/10s" or "infinity" says in pieces, bytes or seconds.
// nullopt: it is none, and gets a note.
[[nodiscard]] std::optional<double> amount_of_limit(Draft& draft, const std::string& path,
                                                    const EmqxValue& value);

// `folders` are those in which certificates are looked for if they are not where EMQX has them.
void carry_emqx_listeners(Draft& draft, EmqxValues& values, const ProductDraft& product,
                          const std::vector<std::string>& folders);
// Effect: takes all values but those of listeners. Returns whether EMQX delays publishes.
bool carry_emqx_limits(Draft& draft, EmqxValues& values);

}  // namespace causeway::migrate
