// The settings of one object, between its file and the API. The API's own readers check them and
// supply the defaults, so no setting is listed here. Pure.
#pragma once

#include "core/base/result.h"
#include "core/streaming/model.h"
#include "gateway/program/apply/objects.h"

namespace causeway::apply {

// What a folder wants of an object.
struct Wish {
    // The settings as the hub shows them now, and as it will show them. They hold no secret.
    Json before{};
    Json after{};
    Json body{};  // of the PUT
    Digests digests{};
    Lines risks{};  // What the PUT does that somebody must confirm.
    Lines notes{};
    bool deletes = false;  // One of the risks is that messages are deleted.
};

struct Circumstances {
    const Key& key;
    const Json& held;          // null: the hub lacks the object
    const Digests& applied;    // by the last apply
    Json declared{};           // of a queue: an object with the keys that rule files set
    bool of_endpoint = false;  // of a queue: it belongs to the subscription of a URL
};

// Errors: one line that begins with the key at fault, if there is one.
[[nodiscard]] Result<Wish> wish_of(Json written, const Circumstances& circumstances);

// Returns the settings that an object of this kind has if its file names none. Precondition: it is
// a queue, a stream or a topic.
[[nodiscard]] Json defaults_of(Kind kind, bool of_endpoint = false);

// Returns the members of `object` whose keys `like` has.
[[nodiscard]] Json members_like(const Json& like, const Json& object);

// Each of these says what the new settings may delete of the object `held`, or is empty.
[[nodiscard]] std::string deletion_from_queue(const Json& held, const Json& wanted);
[[nodiscard]] std::string deletion_from_stream(const Json& held, const streaming::Settings& wanted);

[[nodiscard]] streaming::Settings stream_settings_of(const Json& held);

}  // namespace causeway::apply
