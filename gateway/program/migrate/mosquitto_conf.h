// mosquitto.conf and the files that it includes, as settings in their scopes. A setting stays in
// its scope until somebody takes it, and what nobody takes gets a note. So no line is lost in
// silence. Internal to the module. Source: mosquitto.conf(5) of 2.0 and 2.1.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "gateway/program/migrate/draft.h"

namespace causeway::migrate {

struct Setting {
    Place place;
    std::string name;
    std::string value;  // the rest of the line

    [[nodiscard]] std::string first_word() const;
    // A value of another kind is an error, and gives false or 0. "-1" gives 0, too.
    [[nodiscard]] bool flag(Draft& draft) const;
    [[nodiscard]] std::uint64_t number(Draft& draft) const;
};

// The first word of a text that begins with one, and the rest without the blanks before it.
[[nodiscard]] std::pair<std::string, std::string> split_word(const std::string& text);

struct Scope {
    // The last setting with one of these names, which have blanks between them. All of them leave
    // the scope, the earlier ones with a note.
    std::optional<Setting> take(Draft& draft, std::string_view names);
    bool take_flag(Draft& draft, std::string_view names, bool otherwise);
    [[nodiscard]] bool has(std::string_view names) const;

    std::vector<Setting> settings;
};

struct MosquittoConf {
    std::string path;
    bool per_listener = false;
    Scope global;
    // The first is the default listener, which has what stands before any "listener" of a file.
    std::vector<Scope> listeners{1};
    std::vector<Scope> bridges;  // Each begins with its "connection".

    // Where the file or folder that a setting names is. If it is not there as written, as with the
    // paths of a container, it is looked for near mosquitto.conf.
    [[nodiscard]] std::string locate(Draft& draft, const Setting& setting) const;
    // The hub's user can seldom read mosquitto's keys, so they are copied. Returns the copy's path.
    [[nodiscard]] std::string copy_of(Draft& draft, const Setting& setting) const;
    // The same for the CAs of a folder and of a file, which are joined into the file `name`.
    [[nodiscard]] std::string joined_authorities(Draft& draft, const std::optional<Setting>& file,
                                                 const Setting& folder,
                                                 const std::string& name) const;
};

// The dynamic security plugin and its file come out as one setting, "dynamic_security PATH".
[[nodiscard]] MosquittoConf read_mosquitto_conf(Draft& draft, const std::string& path);

// Effect: takes the limits out of the scopes, and sets the hub's. Call before taking the listeners.
void carry_limits(Draft& draft, MosquittoConf& conf);
// Effect: adds a sink for each bridge, with the rules and the files that it needs.
void carry_bridges(Draft& draft, const MosquittoConf& conf);
// Effect: each setting that is left gets its note, unless it asks for what the hub does anyway.
void note_the_rest(Draft& draft, const Scope& scope);

}  // namespace causeway::migrate
