// Makes a configuration, products and devices of the files of another broker, for `causeway
// migrate`. Whatever is not known to mean the same gets a note. Pure; any thread. Source:
// docs/start/moving-in.md.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "core/base/result.h"

namespace causeway::migrate {

// The machine on which the other broker's files lie.
class Machine {
public:
    virtual ~Machine() = default;
    [[nodiscard]] virtual bool exists(const std::string& path) const = 0;
    // The bytes of a file. Errors: the path, and why it cannot be read.
    [[nodiscard]] virtual Result<std::string> read(const std::string& path) const = 0;
    // The names in a folder, in any order. Errors: it is none, or cannot be read.
    [[nodiscard]] virtual Result<std::vector<std::string>> list(const std::string& path) const = 0;
    [[nodiscard]] virtual bool has_ipv6() const = 0;
};

struct Place {
    std::string file{};
    std::size_t line = 0;  // 0: the file has no lines, or is meant as a whole

    friend bool operator==(const Place&, const Place&) = default;
};

struct Note {
    enum class Kind : std::uint8_t {
        kNotNeeded,   // Clients notice no difference.
        kWarning,     // It is carried over, and needs a look.
        kNotCarried,  // It is missing from the result.
        kError,       // No result can be trusted, so there is none.
    };
    Kind kind = Kind::kWarning;
    Place place;
    std::string text;  // The cause, and then the remedy. It never holds a secret.

    friend bool operator==(const Note&, const Note&) = default;
};
// "FILE:LINE: not carried over: TEXT", on one line.
[[nodiscard]] std::string to_text(const Note& note);

inline constexpr const char* kBridgesFile = "rules/bridges.json";

struct MadeFile {
    std::string path;  // within the folder of the result
    std::string bytes;
};

struct Migration {
    std::vector<MadeFile> files;  // none after an error
    std::vector<Note> notes;      // by file and line
    std::vector<std::string> products;
    std::vector<std::string> disabled_products;  // those that lack a denial of the old broker
    std::size_t listener_count = 0;
    std::size_t user_count = 0;
    std::size_t bridge_count = 0;  // They are in kBridgesFile.

    [[nodiscard]] std::size_t count(Note::Kind kind) const;
};

// `path` names mosquitto.conf, which is read as mosquitto 2 reads it.
[[nodiscard]] Migration from_mosquitto(const Machine& machine, const std::string& path);

// Each path names an unpacked export, a configuration, a list of users or of rules, or acl.conf.
[[nodiscard]] Migration from_emqx(const Machine& machine, const std::vector<std::string>& paths);

}  // namespace causeway::migrate
