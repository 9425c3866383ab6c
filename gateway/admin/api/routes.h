// The paths of the API that other modules answer. A request gets here when the guard has let it in
// (gateway/admin/access/permit.h). Admin loop.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <utility>

#include "core/io/http_server.h"
#include "gateway/admin/access/permit.h"

namespace causeway::api {

class Routes {
public:
    using Handler =
        std::function<void(const io::HttpRequest&, io::HttpResponder, const access::Principal&)>;

    // Effect: `handler` gets `root` and the paths below it. Before the loop runs.
    void add(std::string root, Handler handler) { handlers_[std::move(root)] = std::move(handler); }
    // The same without the paths below it.
    void add_leaf(std::string path, Handler handler) {
        leaves_[std::move(path)] = std::move(handler);
    }

    // That of the longest root; null: none.
    [[nodiscard]] const Handler* find(std::string_view path) const {
        if (const auto leaf = leaves_.find(path); leaf != leaves_.end()) {
            return &leaf->second;
        }
        for (auto at = handlers_.rbegin(); at != handlers_.rend(); ++at) {
            if (access::below(path, at->first)) {
                return &at->second;
            }
        }
        return nullptr;
    }

private:
    std::map<std::string, Handler> handlers_;
    std::map<std::string, Handler, std::less<>> leaves_;
};

}  // namespace causeway::api
