#include "gateway/admin/api/devices/device_passwords.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <utility>

#include "core/crypto/crypto.h"
#include "core/message/command.h"
#include "gateway/access/identity/slow_workers.h"

namespace causeway::api {
namespace {

constexpr std::size_t kHashingThreadsMax = 16;
// Half of it holds what all imports can have under way.
constexpr std::size_t kPasswordsWaitingMax = 2'048;

std::string hash_or_held(const ClearPassword& password, const std::vector<auth::Credential>& held) {
    for (const auth::Credential& one : held) {
        const auto hash = auth::parse_password_hash(one.value);
        if (hash && (password.any_cost || auth::has_cost(*hash, password.cost)) &&
            auth::verify_password(*hash, password.text)) {
            return one.value;
        }
    }
    return auth::hash_password(password.text, crypto::random_bytes(auth::kPasswordSaltBytes),
                               password.cost);
}

}  // namespace

Offload offload_to_threads(io::Loop& loop, std::size_t threads) {
    const auto count = static_cast<unsigned>(std::min(threads, kHashingThreadsMax));
    auto workers = std::make_shared<std::optional<identity::SlowWorkers>>();
    return [&loop, count, workers](bool bulk, io::Task work, io::Task done) {
        identity::SlowWorkers& started =
            *workers ? **workers : workers->emplace(count, kPasswordsWaitingMax);
        return started.submit(bulk ? "bulk" : "", std::move(work), loop,
                              [alive = std::weak_ptr(workers), then = std::move(done)]() mutable {
                                  if (!alive.expired()) {
                                      then();
                                  }
                              });
    };
}

ClearPassword generate_password() {
    ClearPassword password;
    password.text =
        auth::generated_password(crypto::random_bytes(auth::kGeneratedPasswordRandomBytes));
    password.generated = true;
    return password;
}

bool hash_clear_password(const ClearPassword& password, std::vector<auth::Credential> held,
                         const Offload& offload, absl::AnyInvocable<void(std::string hash)> take) {
    if (password.generated) {
        take(auth::hash_generated_password(password.text));
        return true;
    }
    auto hash = std::make_shared<std::string>();
    return offload(
        password.bulk,
        [password, before = std::move(held), hash] { *hash = hash_or_held(password, before); },
        [hash, then = std::move(take)]() mutable { then(std::move(*hash)); });
}

std::uint64_t new_device_incarnation() {
    return kFirstIncarnation + ByteReader(crypto::random_bytes(4)).u32();
}

}  // namespace causeway::api
