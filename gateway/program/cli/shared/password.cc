#include "gateway/program/cli/shared/password.h"

#include <termios.h>
#include <unistd.h>

#include <algorithm>
#include <iostream>
#include <utility>

#include "core/base/text.h"
#include "core/crypto/crypto.h"
#include "core/io/text_file.h"
#include "gateway/access/auth/password.h"

namespace causeway::root {
namespace {

constexpr std::size_t kPasswordFileBytesMax = std::size_t{64} << 10;

// Without what it ends with on Windows.
bool read_line(std::istream& in, std::string& line) {
    const bool read = static_cast<bool>(std::getline(in, line));
    if (read && line.ends_with('\r')) {
        line.pop_back();
    }
    return read;
}

// What is typed is not shown. Keys that end the program are taken as characters meanwhile: it would
// leave a terminal that shows nothing.
std::string ask(const std::string& question) {
    termios before{};
    const bool known = ::tcgetattr(STDIN_FILENO, &before) == 0;
    termios silent = before;
    silent.c_lflag &= ~static_cast<tcflag_t>(ECHO | ISIG);
    if (known) {
        ::tcsetattr(STDIN_FILENO, TCSAFLUSH, &silent);
    }
    std::cerr << question << std::flush;  // now: what was typed before is dropped
    std::string line;
    read_line(std::cin, line);
    if (known) {
        ::tcsetattr(STDIN_FILENO, TCSADRAIN, &before);
    }
    std::cerr << "\n";
    return line;
}

std::optional<std::string> ask_twice(const std::string& whose) {
    std::string password = ask("New password of " + whose + ": ");
    if (std::any_of(password.begin(), password.end(),
                    [](char c) { return static_cast<unsigned char>(c) < 0x20; })) {
        std::cerr << "given up: the password holds a control character\n";
        return std::nullopt;
    }
    if (!password.empty() && ask("Once more: ") != password) {
        std::cerr << "the two are not the same\n";
        return std::nullopt;
    }
    return password;
}

}  // namespace

std::string hash_of(const std::string& password) {
    constexpr std::size_t kSaltBytes = 16;
    return auth::hash_password(password, crypto::random_bytes(kSaltBytes));
}

std::optional<std::string> read_password(const std::string& path, const std::string& whose) {
    std::string password;
    if (path.empty() && ::isatty(STDIN_FILENO) == 1) {
        auto asked = ask_twice(whose);
        if (!asked) {
            return std::nullopt;
        }
        password = std::move(*asked);
    } else if (path.empty() || path == "-") {
        read_line(std::cin, password);
        auto line = decode_first_line(std::move(password));
        if (!line) {
            std::cerr << "standard input: " << line.error().message << "\n";
            return std::nullopt;
        }
        password = std::move(*line);
    } else {
        const auto text = io::read_text(path, kPasswordFileBytesMax);
        if (!text) {
            std::cerr << text.error().message << "\n";
            return std::nullopt;
        }
        password = first_line(*text);
    }
    if (password.empty()) {
        std::cerr << (path.empty() || path == "-" ? "standard input" : path)
                  << ": the password is the first line, and there is none\n";
        return std::nullopt;
    }
    return password;
}

bool hash_lines(std::istream& in, std::ostream& out) {
    std::size_t number = 1;
    for (std::string line; read_line(in, line); ++number) {
        if (number == 1) {
            auto first = decode_first_line(std::move(line));
            if (!first) {
                std::cerr << "cannot read the passwords: " << first.error().message << "\n";
                return false;
            }
            line = std::move(*first);
        }
        if (line.empty()) {
            std::cerr << "line " << number << ": no password is empty\n";
            return false;
        }
        out << hash_of(line) << "\n";
    }
    return true;
}

}  // namespace causeway::root
