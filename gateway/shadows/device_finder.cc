#include "gateway/shadows/device_finder.h"

#include <algorithm>
#include <utility>

#include "core/base/concat.h"
#include "core/base/digits.h"
#include "core/shadow/topics.h"
#include "gateway/access/auth/device.h"

namespace causeway::api {
namespace {

bool has_tags_of_job(const Record& record, const Json& tags) {
    const auto is_wanted = [&tags](const auto& tag) {
        // A text is a range of one value, itself.
        const auto values = tags.find(tag.first);
        return values != tags.end() &&
               std::find(values->begin(), values->end(), Json(tag.second)) != values->end();
    };
    const auto device = tags.empty() ? std::nullopt : auth::decode_device(record.key, record.value);
    return tags.empty() ||
           (device && std::ranges::count_if(device->tags, is_wanted) == std::ssize(tags));
}

}  // namespace

std::string device_query_of(const Json& job) {
    std::string query = concat("enabled=true&max=1000&product=", job.value("product", ""));
    const Json search = job.value("search", Json::object());
    for (const auto& condition : search.items()) {
        // What is no list is a range of one value, itself.
        for (const Json& value : condition.value()) {
            append_all(query, "&", condition.key(), "=");
            append_percent_encoded(value.is_string() ? value.get<std::string>() : value.dump(),
                                   query);
        }
    }
    return query;
}

void choose_devices(DeviceFinder& finder, const Json& job, const access::Principal& who,
                    const std::string& after, DeviceFinder::Take<std::string> take) {
    std::string query = device_query_of(job) + "&after=";
    append_percent_encoded(after, query);
    auto choose = [tags = job.value("tags", Json::object()), told = std::move(take)](
                      tl::expected<DeviceFinder::Page<Record>, io::HttpResponse> page) mutable {
        if (!page) {
            told(tl::unexpected(std::move(page.error())));
            return;
        }
        DeviceFinder::Page<std::string> chosen{{}, std::move(page->next)};
        for (Record& record : page->items) {
            if (shadow::is_addressable(record.key) && has_tags_of_job(record, tags)) {
                chosen.items.push_back(std::move(record.key));
            }
        }
        told(std::move(chosen));
    };
    finder.find(query, who, std::move(choose));
}

}  // namespace causeway::api
