// Reads the files of a folder into the objects that they describe. Their settings are checked when
// a plan is made. Pure.
#pragma once

#include <map>
#include <string>

#include <tl/expected.hpp>

#include "gateway/program/apply/objects.h"
#include "gateway/program/apply/values.h"

namespace causeway::apply {

struct Written {
    Json settings;  // without the name
    std::string place;
    std::map<std::string, std::string> places{};  // of its keys

    // Returns the problem behind the place of the key with which it begins, or else of the object.
    [[nodiscard]] std::string located(const Key& key, const std::string& problem) const;
};

struct Folder {
    std::string name;
    std::map<Key, Written> objects;
    Files rule_files;  // Their paths begin below kRulesFolder.
};

// Errors: every problem that was found, each as "FILE:LINE:COLUMN: what is wrong".
[[nodiscard]] tl::expected<Folder, Lines> read_folder(const Files& files, const Lookup& values);

}  // namespace causeway::apply
