#include "gateway/program/cli/shared/own_token.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <system_error>
#include <vector>

#include <absl/strings/ascii.h>
#include <absl/strings/numbers.h>

#include "core/base/one_line.h"
#include "core/base/text.h"
#include "core/curl/url.h"
#include "core/io/loopback.h"
#include "gateway/program/cli/shared/api_url.h"

namespace causeway::root {
namespace {

struct OwnedLine {
    std::string text;
    std::uint32_t owner = 0;
};

// A stranger may have chosen the path, so links are not followed and pipes are not waited for.
Result<OwnedLine> read_owned_line(const std::string& path) {
    const int fd = ::open(path.c_str(), O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_NOCTTY | O_CLOEXEC);
    if (fd < 0) {
        const int why = errno;
        return fail(one_line(path) + " cannot be read: " + std::generic_category().message(why) +
                    (why == EACCES ? "; run the command as root or as the hub's user" : ""));
    }
    struct stat file{};
    std::array<char, 256> bytes{};
    const bool regular = ::fstat(fd, &file) == 0 && S_ISREG(file.st_mode);
    const ssize_t size = regular ? ::read(fd, bytes.data(), bytes.size()) : 0;
    ::close(fd);
    if (size <= 0) {
        return fail(one_line(path) + " is empty, or is no regular file");
    }
    return OwnedLine{std::string(first_line({bytes.data(), static_cast<std::size_t>(size)})),
                     file.st_uid};
}

}  // namespace

bool OwnToken::may_apply_to(const std::string& url) { return io::is_loopback(api_host(url)); }

Result<OwnToken> OwnToken::read(const std::string& data_dir, const std::string& url) {
    // The token comes first: if the hub restarts in between, it is the one that has ended.
    const auto token = read_owned_line(data_dir + "/api-token");
    const auto inode = token ? read_owned_line(data_dir + "/api-socket") : token;
    if (!inode) {
        return tl::unexpected(inode.error());
    }
    OwnToken own;
    own.text_ = token->text;
    own.listener_.user = token->owner;
    if (inode->owner != token->owner || !absl::SimpleAtoi(inode->text, &own.listener_.inode) ||
        !own.checked_url(url)) {
        return fail(one_line(data_dir) +
                    "/api-token was not sent, because another program than its hub listens at "
                    "that address");
    }
    return own;
}

std::optional<std::string> OwnToken::checked_url(const std::string& url) const {
    const auto parts = curl::parse_url(url);
    if (!parts || !may_apply_to(url)) {
        return std::nullopt;
    }
    const bool tls = parts->scheme == "https";
    std::uint32_t port = tls ? 443 : 80;
    if (!parts->port.empty() && !absl::SimpleAtoi(parts->port, &port)) {
        return std::nullopt;
    }
    const std::string host = absl::AsciiStrToLower(api_host(url));
    const bool by_name = host == "localhost";
    std::string checked;
    for (const std::string& address :
         by_name ? std::vector<std::string>{"::1", "127.0.0.1"} : std::vector{host}) {
        const auto found = io::find_listening_socket({address, static_cast<std::uint16_t>(port)});
        if (found && *found != listener_) {
            return std::nullopt;
        }
        checked = found ? address : checked;
    }
    if (checked.empty()) {
        return std::nullopt;
    }
    if (!by_name || tls) {
        return url;
    }
    // Else a stranger could take the port at the name's other address before the connection is
    // made.
    const std::size_t path = url.find('/', url.find("://") + 3);
    return "http://" + (checked == "::1" ? "[::1]" : checked) + ":" + std::to_string(port) +
           (path == std::string::npos ? "" : url.substr(path));
}

}  // namespace causeway::root
