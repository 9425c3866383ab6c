#include "core/io/name_lookup.h"

#include <array>
#include <utility>

#include "core/io/loop_state.h"

namespace causeway::io {

struct NameLookup::Request {
    static constexpr std::size_t kAddressesMax = 16;

    uv_getaddrinfo_t uv{};
    Found found;                    // empty: nobody waits any more
    std::shared_ptr<Request> self;  // while libuv has it

    void answer(int status, const addrinfo* list) {
        std::vector<std::string> addresses;
        for (; list != nullptr && addresses.size() < kAddressesMax; list = list->ai_next) {
            std::array<char, NI_MAXHOST> text{};
            if (::getnameinfo(list->ai_addr, list->ai_addrlen, text.data(), text.size(), nullptr, 0,
                              NI_NUMERICHOST) == 0) {
                addresses.emplace_back(text.data());
            }
        }
        Found take = std::exchange(found, nullptr);
        if (take && addresses.empty()) {
            take(fail(uv_strerror(status != 0 ? status : UV_EAI_NODATA)));
        } else if (take) {
            take(std::move(addresses));
        }
    }
};

NameLookup::NameLookup(Loop& loop, const std::string& name, Found found)
    : request_(std::make_shared<Request>()) {
    request_->found = std::move(found);
    request_->uv.data = request_.get();
    addrinfo hints{};
    hints.ai_family = AF_UNSPEC;
    hints.ai_socktype = SOCK_STREAM;
    const int refused = uv_getaddrinfo(
        &loop.state().uv, &request_->uv,
        [](uv_getaddrinfo_t* uv, int status, addrinfo* list) {
            const auto request = std::move(static_cast<Request*>(uv->data)->self);
            request->answer(status, list);
            uv_freeaddrinfo(list);
        },
        name.c_str(), nullptr, &hints);
    if (refused == 0) {
        request_->self = request_;
    } else {
        loop.post([request = request_, refused] { request->answer(refused, nullptr); });
    }
}

NameLookup::~NameLookup() {
    request_->found = nullptr;
    if (request_->self) {
        uv_cancel(reinterpret_cast<uv_req_t*>(&request_->uv));  // no effect once the resolver runs
    }
}

}  // namespace causeway::io
