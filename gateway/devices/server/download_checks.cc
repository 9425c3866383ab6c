#include "gateway/devices/server/download_checks.h"

#include <utility>

#include "core/base/digits.h"
#include "gateway/access/auth/authenticate.h"
#include "gateway/devices/server/shard.h"

namespace causeway::net {
namespace {

constexpr const char* kSetIsSilent = "a set of the hub does not answer: try again";

// Words what the device's set has said of a command that gives no file.
downloads::Refusal refusal_of_command(std::uint16_t status, bool has_expired) {
    if ((status == 404 || status == 410) && has_expired) {
        return {410, "the URL has expired with its command: start another job for the device"};
    }
    switch (status) {
        case 403:
            return {403, "the job has not admitted this device to a stage yet"};
        case 404:
            return {404, "this device has no such command with a file, so it is not in the job"};
        case 410:
            return {410, "the device's command has ended: it was answered, cancelled or expired"};
        default:
            return {503, kSetIsSilent};
    }
}

}  // namespace

void DownloadChecks::check(Claim claim, Take take) {
    ++running_;
    auto check = std::make_unique<Check>(Check{std::move(claim), std::move(take)});
    if (const auto& url = check->claim.url) {
        const files::FileId id = url->file;
        find_file(std::move(check), id, &DownloadChecks::verify_signature);
    } else {
        find_command(std::move(check));
    }
}

void DownloadChecks::find_file(Running check, files::FileId id, Step next) {
    if (check->claim.known != nullptr && check->claim.known->id == id) {
        (this->*next)(std::move(check));
    } else {
        reader_.find(
            id, [this, next, check = std::move(check)](files::Read<files::File> file) mutable {
                if (file) {
                    check->claim.known = std::make_shared<const files::File>(std::move(*file));
                    (this->*next)(std::move(check));
                } else if (file.error() == files::ReadError::kNotFound) {
                    refuse(std::move(check), 404, "the file was deleted, or the URL was changed");
                } else {
                    refuse(std::move(check), 503, kSetIsSilent);
                }
            });
    }
}

void DownloadChecks::verify_signature(Running check) {
    if (check->claim.url->is_signed_by(check->claim.known->key)) {
        find_command(std::move(check));
    } else {
        refuse(std::move(check), 403,
               "the signature is wrong: use the URL exactly as the device's command has it");
    }
}

void DownloadChecks::find_command(Running check) {
    const std::string device = check->claim.device;
    const shadow::Query query{
        .kind = shadow::Query::Kind::kFileCommand, .subject = device, .name = check->claim.command};
    auto take = [this, check = std::move(check)](const RecordsFound* found) mutable {
        shadow::Answer answer;
        if (found == nullptr || found->records.empty() ||
            !decode(found->records.front().value, answer)) {
            answer.status = 503;
        }
        const std::optional<shadow::FileUrl>& url = check->claim.url;
        const files::FileId id = whole_number(answer.json).value_or(0);
        if (answer.status != 200 || (url && url->file != id)) {
            const bool has_expired = url && url->ends_s <= shard_.memberships().now_s();
            finish(std::move(check), tl::unexpected(refusal_of_command(
                                         answer.status == 200 ? 404 : answer.status, has_expired)));
        } else if (url) {
            find_device(std::move(check));
        } else {
            find_file(std::move(check), id, &DownloadChecks::grant);
        }
    };
    Submitter& core = *shard_.guest().submitter;
    core.records()->read_for(core.home(device), slot_of(device),
                             {shadow::record_key_of(query), false, {}, 1}, std::move(take));
}

void DownloadChecks::find_device(Running check) {
    const auto catalogue = shard_.memberships().known_catalogue();
    if (catalogue == nullptr || catalogue->is_provisional) {
        refuse(std::move(check), 503, kSetIsSilent);
        return;
    }
    const std::string device = check->claim.device;
    const auto product = catalogue->product(std::string_view(device).substr(0, device.find('/')));
    const bool is_banned = auth::find_ban(*catalogue, check->claim.host, {}, device,
                                          shard_.memberships().now_s()) != nullptr;
    if (product == nullptr || !product->enabled || is_banned) {
        refuse(std::move(check), 403, "the device is banned, or its product is disabled");
        return;
    }
    shard_.memberships().look_up(
        device, [this, check = std::move(check)](const auth::DeviceLookup& found) mutable {
            if (found.status == auth::DeviceLookup::Status::kUnavailable) {
                refuse(std::move(check), 503, kSetIsSilent);
            } else if (found.device == nullptr || !found.device->enabled) {
                refuse(std::move(check), 403, "the device is disabled or deleted");
            } else {
                grant(std::move(check));
            }
        });
}

void DownloadChecks::grant(Running check) {
    SharedFile file = std::move(check->claim.known);
    finish(std::move(check), std::move(file));
}

void DownloadChecks::refuse(Running check, int status, std::string why) {
    finish(std::move(check), tl::unexpected(downloads::Refusal{status, std::move(why)}));
}

void DownloadChecks::finish(Running check, Verdict verdict) {
    --running_;
    shard_.loop().post([take = std::move(check->take), verdict = std::move(verdict)]() mutable {
        take(std::move(verdict));
    });
}

}  // namespace causeway::net
