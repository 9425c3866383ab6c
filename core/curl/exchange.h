// One request with its answer: libcurl's handle, set up, and all that must live as long as libcurl
// works on it. Internal to core/curl.
#pragma once

#include <curl/curl.h>

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>

#include "core/curl/authorities.h"
#include "core/curl/client.h"

namespace causeway::curl {

struct FreeHandle {
    void operator()(CURL* easy) const { curl_easy_cleanup(easy); }
};
using Handle = std::unique_ptr<CURL, FreeHandle>;

// A new handle; null: there is no memory for it.
[[nodiscard]] Handle make_handle();

class Exchange {
public:
    // `easy` is new or was reset; `options` and `body` outlive the exchange.
    Exchange(Handle easy, const Options& options) : easy_(std::move(easy)), options_(options) {}
    Exchange(const Exchange&) = delete;
    Exchange& operator=(const Exchange&) = delete;

    // Effect: sets all options of the handle. False: libcurl refuses one of them.
    [[nodiscard]] bool set_up(const Call& call, std::string_view body);
    // Effect: a new connection trusts `authorities`, and libcurl does not read the CA file. The
    // system's CA folder still counts. Call after set_up(). False: libcurl refuses an option.
    [[nodiscard]] bool trust(std::shared_ptr<const Authorities> authorities);
    [[nodiscard]] CURL* easy() const { return easy_.get(); }
    // Effect: takes the body of a 200 received so far, which then no longer counts for the limit.
    [[nodiscard]] std::string take_body();
    // Returns the outcome of the request. Call it once, when libcurl is done with the handle.
    [[nodiscard]] Reply finish(CURLcode code);
    // Effect: gives up the handle, reset for another request. The handle keeps its connections.
    [[nodiscard]] Handle take_handle();

private:
    struct FreeList {
        void operator()(curl_slist* list) const { curl_slist_free_all(list); }
    };

    static std::size_t on_body(char* data, std::size_t, std::size_t bytes, void* exchange);
    static std::size_t on_header(char* data, std::size_t, std::size_t bytes, void* exchange);
    static CURLcode on_tls_context(CURL*, void* context, void* exchange);
    template <typename Value>
    void set(CURLoption option, Value value) {
        good_ = good_ && curl_easy_setopt(easy_.get(), option, value) == CURLE_OK;
    }
    void set_tls();
    void set_body(const std::string& method, std::string_view body);
    void add_header(const std::string& line);

    Handle easy_;
    const Options& options_;
    bool good_ = true;
    std::shared_ptr<const Authorities> authorities_;
    std::unique_ptr<curl_slist, FreeList> headers_;
    std::size_t head_bytes_ = 0;
    std::size_t body_bytes_ = 0;
    Reply reply_;
    char error_[CURL_ERROR_SIZE] = {};
};

}  // namespace causeway::curl
