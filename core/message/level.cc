#include "core/message/level.h"

namespace causeway {

std::string needs_level(std::string_view feature) {
    return std::string(feature).append(
        " needs the upgrade to be finished: run the new version on every node, then "
        "`causeway cluster upgrade finish`");
}

std::string awaits_upgrade(std::string_view what) {
    return std::string(what).append(
        " can be used once the upgrade is finished: `causeway cluster upgrade finish`");
}

}  // namespace causeway
