#include "gateway/admin/console/manual.h"

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include <absl/strings/ascii.h>

#include "core/base/concat.h"
#include "core/base/gzip.h"
#include "core/io/clock.h"
#include "gateway/access/identity/slow_workers.h"
#include "gateway/admin/console/console.h"
#include "gateway/http/error.h"
#include "gateway/http/json_body.h"
#include "gateway/http/routes.h"

namespace causeway::console {
namespace {

constexpr std::string_view kManualPath = "/docs/";
constexpr std::uint64_t kManualFileBytesMax = std::uint64_t{8} << 20U;
// Anybody may ask, and an answer stays in memory until its client has read it.
constexpr std::uint64_t kManualBytesPerMinuteMax = std::uint64_t{128} << 20U;
constexpr std::size_t kManualRequestsWaitingMax = 256;
constexpr std::size_t kManualNameBytesMax = 255;

bool has_only(std::string_view text, std::string_view punctuation) {
    return std::all_of(text.begin(), text.end(), [punctuation](char c) {
        return absl::ascii_isalnum(static_cast<unsigned char>(c)) ||
               punctuation.find(c) != std::string_view::npos;
    });
}

// The path is not decoded, and none of its segments may be empty or begin with a dot.
bool is_manual_path(std::string_view path) {
    return path.size() <= kManualNameBytesMax && has_only(path, "/._-") &&
           path.find("/.") == std::string_view::npos && path.find("//") == std::string_view::npos;
}

// Only the site's own scripts can be run. Examples are text, whatever their language.
std::string manual_type_of(std::string_view name) {
    if (name.starts_with("examples/")) {
        return "text/plain; charset=utf-8";
    }
    for (const auto& [suffix, type] :
         {std::pair(".html", "text/html; charset=utf-8"), std::pair(".css", "text/css"),
          std::pair(".js", "text/javascript"), std::pair(".json", "application/json"),
          std::pair(".svg", "image/svg+xml"), std::pair(".png", "image/png")}) {
        if (name.ends_with(suffix)) {
            return type;
        }
    }
    return "text/plain; charset=utf-8";
}

// The pages share the console's origin, and with it the browser's cookie. So their scripts may
// fetch nothing outside /docs/, and may open no frame or window through which they could. A policy
// cannot name an IPv6 address, so there it names the whole origin.
std::string manual_policy(std::string_view host) {
    const bool can_name =
        !host.empty() && host.size() <= kManualNameBytesMax && has_only(host, ".:-");
    return concat(
        "default-src 'none'; script-src 'self'; style-src 'self' 'unsafe-inline'; "
        "img-src 'self' data:; base-uri 'none'; form-action 'none'; frame-ancestors 'none'; "
        "sandbox allow-scripts allow-same-origin; connect-src ",
        can_name ? concat(host, kManualPath) : "'self'");
}

// `location` is relative, so it also works behind a proxy that adds a prefix.
io::HttpResponse manual_redirect(std::string location) {
    io::HttpResponse response;
    response.status = 302;
    response.content_type.clear();
    response.headers.emplace_back("Location", std::move(location));
    return response;
}

io::HttpResponse manual_is_busy(std::uint64_t retry_after_s) {
    return api::Error{503, "unavailable", "too much of the manual is being read: try again later"}
        .response(retry_after_s);
}

// What the reader's thread needs to know of a request.
struct ManualRequest {
    std::string name;  // below the site's folder
    std::string policy;
    std::string known_tags;
    bool gzip = false;
};

// The site on the disk. After it is made, only the reader's thread uses it.
class ManualFolder {
public:
    ManualFolder() {
        std::error_code unknown;  // Without /proc there is no path, and so no manual.
        const auto program = std::filesystem::read_symlink("/proc/self/exe", unknown);
        if (!unknown) {
            folder_ = program.parent_path().parent_path() / "share/causeway/manual";
        }
    }

    io::HttpResponse answer(const ManualRequest& request) {
        std::error_code failed;
        const std::filesystem::path top = std::filesystem::canonical(folder_, failed);
        if (failed) {
            return api::Error{404, "not_installed",
                              "the manual is not installed: this program looks for it in "
                              "../share/causeway/manual, where the package, the archive and the "
                              "image have it; in a clone, scripts/site builds it"}
                .response();
        }
        // A symbolic link may not lead out of the folder either.
        const std::filesystem::path file = std::filesystem::canonical(top / request.name, failed);
        const bool inside = !failed && file.native().starts_with(top.native() + "/");
        const std::uint64_t size = inside ? std::filesystem::file_size(file, failed) : 0;
        if (!inside || failed) {
            return api::error(404, "the manual has no such page; it begins at /docs/");
        }
        if (size > kManualFileBytesMax) {
            return api::error(404, "the hub serves no file of the manual that is above 8 MiB");
        }
        return answer_with_file(file, size, request);
    }

private:
    io::HttpResponse answer_with_file(const std::filesystem::path& file, std::uint64_t size,
                                      const ManualRequest& request) {
        std::error_code ignored;
        const auto changed = std::filesystem::last_write_time(file, ignored).time_since_epoch();
        const std::string tag = concat("\"", size, "-", static_cast<std::uint64_t>(changed.count()),
                                       request.gzip ? "-gzip\"" : "\"");
        io::HttpResponse response;
        response.content_type = manual_type_of(request.name);
        response.headers = {{"ETag", tag},
                            {"Cache-Control", "no-cache"},
                            {"Vary", "Accept-Encoding"},
                            {"X-Content-Type-Options", "nosniff"},
                            {"Referrer-Policy", "same-origin"},
                            {"Cross-Origin-Resource-Policy", "same-origin"},
                            {"Content-Security-Policy", request.policy}};
        if (request.known_tags.find(tag) != std::string::npos) {
            response.status = 304;
            return response;
        }
        if (!spend(size)) {
            return manual_is_busy(60);
        }
        response.body.resize(size);
        if (!std::ifstream(file, std::ios::binary)
                 .read(response.body.data(), static_cast<std::streamsize>(size))) {
            return api::error(503, "this page of the manual cannot be read: check its file's mode");
        }
        if (auto packed = request.gzip ? deflated(response.body, Deflate::kGzip) : std::nullopt) {
            response.body = std::move(*packed);
            response.headers.emplace_back("Content-Encoding", "gzip");
        }
        return response;
    }

    // False: this minute's budget is used up.
    bool spend(std::uint64_t bytes) {
        if (const MonoMs now = io::boot_ms(); now >= minute_ends_) {
            minute_ends_ = now + 60'000;
            spent_bytes_ = 0;
        }
        if (spent_bytes_ + bytes > kManualBytesPerMinuteMax) {
            return false;
        }
        spent_bytes_ += bytes;
        return true;
    }

    std::filesystem::path folder_;
    MonoMs minute_ends_ = 0;
    std::uint64_t spent_bytes_ = 0;
};

class ManualServer {
public:
    void serve(api::Call& call) {
        const std::string& path = call.request.path;
        const std::string last = path.substr(path.rfind('/') + 1);
        if (!path.starts_with(kManualPath)) {
            call.responder.respond(manual_redirect("docs/"));
        } else if (!is_manual_path(path)) {
            call.responder.respond(api::error(404, "no page has such a name; begin at /docs/"));
        } else if (last.ends_with(".md")) {  // Messages name pages by their sources.
            const std::string stem = last.substr(0, last.rfind('.'));
            call.responder.respond(manual_redirect((stem == "README" ? "index" : stem) + ".html"));
        } else {
            read_file(call, path.substr(kManualPath.size()) + (last.empty() ? "index.html" : ""));
        }
    }

private:
    struct Exchange {
        io::HttpResponder responder;
        io::HttpResponse response{};
    };

    void read_file(api::Call& call, std::string name) {
        const auto header = [&call](std::string_view key) {
            return call.request.header(key).value_or("");
        };
        ManualRequest request{std::move(name), manual_policy(header("Host")),
                              std::string(header("If-None-Match").substr(0, kManualNameBytesMax)),
                              takes_gzip(header("Accept-Encoding"))};
        // The second task owns the exchange, so that its responder ends on the loop.
        const auto exchange = std::make_shared<Exchange>(Exchange{std::move(call.responder)});
        io::Task work = [this, wanted = std::move(request), &response = exchange->response] {
            response = folder_.answer(wanted);
        };
        io::Task done = [exchange] { exchange->responder.respond(std::move(exchange->response)); };
        identity::SlowWorkers& reader =
            reader_ ? *reader_ : reader_.emplace(1U, kManualRequestsWaitingMax, "manual");
        const std::string address = call.peer.substr(0, call.peer.rfind(':'));
        if (!reader.submit(address, std::move(work), call.loop, std::move(done))) {
            exchange->responder.respond(manual_is_busy(1));
        }
    }

    ManualFolder folder_;
    std::optional<identity::SlowWorkers> reader_;  // starts with the first request, and ends first
};

}  // namespace

void add_manual_routes(api::Routes& routes) {
    const api::Handler serve = [server = std::make_shared<ManualServer>()](api::Call& call) {
        server->serve(call);
    };
    for (const std::string_view request : {"GET /docs", "GET /docs/{a}", "GET /docs/{a}/{b}",
                                           "GET /docs/{a}/{b}/{c}", "GET /docs/{a}/{b}/{c}/{d}"}) {
        routes.add("README.md", {{request, api::kAnybody, serve}});
    }
}

}  // namespace causeway::console
