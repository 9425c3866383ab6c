#include "gateway/access/callout/outage_log.h"

namespace causeway::callout {

void OutageLog::failed(const std::string& why, MonoMs now) {
    MonoMs until = quiet_until_.load();
    if (now < until || !quiet_until_.compare_exchange_strong(until, now + every_ms_)) {
        return;
    }
    failing_ = true;
    write_("auth.http_url: " + why + "; who logs in by it is refused (0x88)");
}

void OutageLog::answered() {
    if (failing_.load(std::memory_order_relaxed) && failing_.exchange(false)) {
        write_("auth.http_url: answers again");
    }
}

}  // namespace causeway::callout
