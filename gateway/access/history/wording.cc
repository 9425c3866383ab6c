#include "gateway/access/history/wording.h"

#include "core/base/one_line.h"
#include "gateway/access/auth/device.h"

namespace causeway::history {
namespace {

using auth::Objection;

// "NAME" where the product's name is cut or could be taken for an option.
std::string product_in(const Event& event) {
    const auto key = auth::parse_device_key(event.device());
    return key && !key->product.starts_with('-') ? std::string(key->product) : "NAME";
}

std::string what_was_denied(const Event& event) {
    std::string text = event.cause == Cause::kSubscribeDenied ? "its subscription to '"
                       : event.cause == Cause::kWillDenied    ? "its will for '"
                                                              : "its publish to '";
    text.append(one_line(event.detail)).append(event.detail_cut ? "…'" : "'");
    text.append(" at QoS ").append(std::to_string(event.objection.qos));
    return event.objection.retain ? text + " with RETAIN" : text;
}

std::string owner_of_permissions(const Event& event) {
    switch (event.objection.source) {
        case Objection::Source::kProduct:
            return "product " + product_in(event);
        case Objection::Source::kDevice:
            return "the device's record";
        case Objection::Source::kLogin:
            return "its token or login service";
        case Objection::Source::kListener:
            break;
    }
    return "its listener";
}

std::string where_permissions_are(const Event& event) {
    switch (event.objection.source) {
        case Objection::Source::kProduct:
            return "in the product, with `causeway product show " + product_in(event) +
                   "` and `causeway product put`";
        case Objection::Source::kDevice:
            return "in the device's record";
        case Objection::Source::kLogin:
            return "in the identity provider or login service, and let it log in again";
        case Objection::Source::kListener:
            break;
    }
    return event.device().empty()
               ? "in listeners[].anonymous_permissions, or without those in listeners[].permissions"
               : "in listeners[].permissions";
}

std::string why_denied(const Event& event) {
    const Objection& objection = event.objection;
    const std::string named = "permission " + std::to_string(objection.permission) + " of " +
                              owner_of_permissions(event) +
                              (event.matched.empty() ? "" : " ('" + one_line(event.matched) + "')");
    switch (objection.kind) {
        case Objection::Kind::kDenied:
            return named + " denies it";
        case Objection::Kind::kQos:
            return named + " does not allow this QoS";
        case Objection::Kind::kRetain:
            return named + " allows it only " + (objection.retain ? "without" : "with") + " RETAIN";
        case Objection::Kind::kTooWide:
            return named + " allows only some of these topics";
        case Objection::Kind::kHubTopic:
            return "only the hub publishes below $SYS, $share, $queue and $events";
        case Objection::Kind::kReserved:
            return "below $shadow and $commands a device may only publish its own requests";
        case Objection::Kind::kNone:
        case Objection::Kind::kNotAllowed:
            break;
    }
    return "no permission of " + owner_of_permissions(event) + " allows it";
}

}  // namespace

std::string reason(const Event& event) {
    return event.objection.kind == Objection::Kind::kNone
               ? reason(event.cause, event.detail)
               : what_was_denied(event) + " was denied: " + why_denied(event);
}

std::string remedy(const Event& event) {
    const std::string where = where_permissions_are(event);
    const std::string or_change = ", or change that permission " + where;
    // kNotAllowed and kReserved name no permission, so their `matched` is the key of a device that
    // is not online.
    const std::string if_gateway =
        event.matched.empty() ? ""
                              : "if " + one_line(event.matched) +
                                    " is bound to it, declare that online first by a publish to "
                                    "$sub-devices/online; otherwise ";
    switch (event.objection.kind) {
        case Objection::Kind::kNotAllowed:
            return if_gateway + "use another topic, or add a permission that allows it " + where;
        case Objection::Kind::kDenied:
            // Changing it would often open all topics, since many lists end with a denial of #.
            return "use another topic, or put a permission that allows it before that one " + where;
        case Objection::Kind::kQos:
            return "use another QoS" + or_change;
        case Objection::Kind::kRetain:
            return (event.objection.retain ? "send it without RETAIN" : "set RETAIN") + or_change;
        case Objection::Kind::kTooWide:
            return "subscribe to a narrower filter" + or_change;
        case Objection::Kind::kHubTopic:
            return "use another topic, since no permission can allow this one";
        case Objection::Kind::kReserved:
            return if_gateway +
                   "log in as that device, and publish to $shadow/get, update or delete, or to "
                   "$commands/ID/running, succeeded or failed";
        case Objection::Kind::kNone:
            break;
    }
    return std::string(remedy(event.cause, event.detail));
}

}  // namespace causeway::history
