#include "gateway/admin/api/devices/listing_finder.h"

#include <memory>
#include <utility>

#include "core/io/clock.h"

namespace causeway::api {
namespace {

io::HttpRequest request_with_query(const std::string& query) {
    io::HttpRequest request;
    request.query = query;
    return request;
}

}  // namespace

tl::expected<DeviceFilter, Error> ListingFinder::filter_of(const io::HttpRequest& request,
                                                           const access::Principal& who) const {
    return device_filter_of(request, who, *directory_.catalogue(), io::SystemClock().wall_ms());
}

std::optional<Error> ListingFinder::check(const std::string& query,
                                          const access::Principal& who) const {
    const auto filter = filter_of(request_with_query(query), who);
    return filter ? std::nullopt : std::optional(filter.error());
}

void ListingFinder::find(const std::string& query, const access::Principal& who,
                         Take<Record> take) {
    const auto told = std::make_shared<Take<Record>>(std::move(take));
    Call call{loop_, request_with_query(query),
              io::HttpResponder::local([told](io::HttpResponse refusal) {
                  (*told)(tl::unexpected(std::move(refusal)));
              })};
    auto filter = filter_of(call.request, who);
    if (!filter) {
        call.responder.respond(filter.error().response());
        return;
    }
    list_devices(records_, questions_, std::move(*filter), call,
                 [told](std::vector<Record> found, std::string next, io::HttpResponder /*unused*/) {
                     (*told)(Page<Record>{std::move(found), std::move(next)});
                 });
}

void ListingFinder::ask_presence(const std::vector<std::string>& devices,
                                 absl::AnyInvocable<void(Presence)> take) {
    ask_who_is_online(questions_, devices, std::move(take));
}

}  // namespace causeway::api
