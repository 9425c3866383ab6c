// A folder of rule files as operators, Kubernetes, editors and file managers fill it: read as one
// set, and watched for changes.
//
// Whatever has a name that begins with a dot is not there: the folders in which Kubernetes keeps
// the versions of a ConfigMap, copies of editors, remains of file managers. Links to files and
// folders are followed, and each file is read once, however many ways lead to it.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "core/base/result.h"
#include "rules/engine/rule_set.h"

namespace causeway::root {

// Effect: reads every *.json below `dir`, sorted by path; or `dir` itself if it is a file. Errors:
// the folder, one in it or a file cannot be read, a link to a *.json leads nowhere, there are more
// than 100,000 files and folders. `linked_folders` false: links to folders are passed over.
Result<std::vector<rules::SourceFile>> read_rules(const std::string& dir,
                                                  bool linked_folders = true);

// The path of one of them from `dir` on; its file name if `dir` is that file.
std::string name_below(const std::string& dir, const std::string& path);

// Whether there are any. False also where the folder cannot be read.
bool holds_rules(const std::string& dir);

// Links to folders that are away, as one on a disk that is not mounted: read_rules() passes over
// them, for they may be anything.
std::vector<std::string> links_away(const std::string& dir);

// Files that are not read and look as if they were meant to be, such as RULES.JSON or
// rules.json.txt. Not the copies that editors leave.
std::vector<std::string> misnamed_rules(const std::string& dir);

// A number that changes when one of these files is added, removed, renamed, written or replaced,
// also by a link that leads elsewhere now. Reads none.
std::uint64_t fingerprint(const std::string& dir);

}  // namespace causeway::root
