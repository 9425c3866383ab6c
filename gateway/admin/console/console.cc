#include "gateway/admin/console/console.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "gateway/admin/console/embedded.h"
#include "gateway/admin/console/manual.h"
#include "gateway/http/json_body.h"
#include "gateway/http/routes.h"

namespace causeway::console {
namespace {

constexpr std::string_view kPolicy =
    "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; base-uri 'none'; "
    "form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'; "
    "trusted-types 'none'; connect-src 'self'";

const File* file_at(std::string_view path) {
    for (const File& file : embedded_files()) {
        if (path == (file.name == "index.html" ? "/" : "/console/" + std::string(file.name))) {
            return &file;
        }
    }
    return nullptr;
}

std::string type_of(std::string_view name) {
    for (const auto& [suffix, type] :
         {std::pair(".html", "text/html"), std::pair(".js", "text/javascript"),
          std::pair(".css", "text/css"), std::pair(".svg", "image/svg+xml")}) {
        if (name.ends_with(suffix)) {
            return type;
        }
    }
    return "text/plain";
}

// The policy is the last header.
io::HttpResponse answer_with(const File& file, const io::HttpRequest& request) {
    const bool gzip = takes_gzip(request.header("Accept-Encoding").value_or(""));
    const std::string tag = '"' + std::string(file.hash) + (gzip ? "-gzip\"" : "\"");
    const std::string_view known = request.header("If-None-Match").value_or("");
    io::HttpResponse response;
    response.status = known.find(tag) == std::string_view::npos ? 200 : 304;
    response.content_type = type_of(file.name) + "; charset=utf-8";
    response.body = gzip ? file.gzip : file.plain;  // of a 304 the server sends only the length
    response.headers = {{"ETag", tag},
                        {"Cache-Control", "no-cache"},
                        {"Vary", "Accept-Encoding"},
                        {"X-Content-Type-Options", "nosniff"},
                        {"X-Frame-Options", "DENY"},
                        {"Referrer-Policy", "same-origin"},
                        {"Cross-Origin-Resource-Policy", "same-origin"}};
    if (gzip) {
        response.headers.emplace_back("Content-Encoding", "gzip");
    }
    response.headers.emplace_back("Content-Security-Policy", kPolicy);
    return response;
}

io::HttpResponse answer_to(const io::HttpRequest& request) {
    const File* file = file_at(request.path);
    return file != nullptr ? answer_with(*file, request)
                           : api::error(404, "no such file; the console is at /");
}

}  // namespace

// RFC 9110 §12.5.3: it is named, and not with a weight of zero.
bool takes_gzip(std::string_view accepted) {
    accepted.remove_prefix(std::min(accepted.find("gzip"), accepted.size()));
    const std::string_view item = accepted.substr(0, accepted.find(','));
    return !item.empty() && (item.find('=') == std::string_view::npos ||
                             item.find_first_of("123456789") != std::string_view::npos);
}

void add_routes(api::Routes& routes, Origins origins) {
    const auto show_page = [ask = std::move(origins)](api::Call& call) {
        ask([page = answer_to(call.request),
             to = std::move(call.responder)](const std::vector<std::string>& others) mutable {
            for (const std::string& origin : others) {
                page.headers.back().second.append(" ").append(origin);
            }
            to.respond(std::move(page));
        });
    };
    const auto show_file = [](api::Call& call) { call.responder.respond(answer_to(call.request)); };
    routes.add("operate/console.md", {{"GET /", api::kAnybody, show_page},
                                      {"GET /console", api::kAnybody, show_file},
                                      {"GET /console/{file}", api::kAnybody, show_file}});
    add_manual_routes(routes);
}

}  // namespace causeway::console
