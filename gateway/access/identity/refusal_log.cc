#include "gateway/access/identity/refusal_log.h"

#include <string>

#include "core/base/hash.h"
#include "core/base/one_line.h"

namespace causeway::identity {
namespace {

constexpr std::size_t kWhoBytesMax = 128;

}  // namespace

void RefusalLog::tell(const Line& what, MonoMs now) {
    const auto [verb, host, who, cause, remedy] = what;
    Slot& slot = slots_[hash64(cause) % slots_.size()];
    MonoMs until = slot.quiet_until.load(std::memory_order_relaxed);
    if (now < until || !slot.quiet_until.compare_exchange_strong(until, now + every_ms_)) {
        slot.unsaid.fetch_add(1, std::memory_order_relaxed);
        return;
    }
    std::string line(verb);
    line.append(" a client at ").append(host);
    if (!who.empty()) {
        line += " (" + first_words(who, kWhoBytesMax) + ")";
    }
    line.append(": ").append(cause);
    if (!remedy.empty()) {
        line.append("; ").append(remedy);
    }
    if (const std::uint64_t unsaid = slot.unsaid.exchange(0); unsaid != 0) {
        line += "; " + std::to_string(unsaid) + " more for this since the last such line";
    }
    write_(line);
}

}  // namespace causeway::identity
