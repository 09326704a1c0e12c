// What a release changes in its images. Parties' programs read these too, so the manual fixes the members' names.
// The operator chooses the texts, and the gateway has replaced their control characters.
#pragma once

#include <boost/describe/class.hpp>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace holdfast::protocol {

/// The files whose "CONTAINER:PATH" or path is `path` or below it, without the first `skip`.
struct FileSelection {
  std::string path;
  std::uint64_t skip = 0;
};
BOOST_DESCRIBE_STRUCT(FileSelection, (), (path, skip))

struct ReviewRequest {
  std::string release;                   ///< its hash, in hex
  std::optional<FileSelection> files{};  ///< set: their differences are wanted
};
BOOST_DESCRIBE_STRUCT(ReviewRequest, (), (release, files))

/// A side is empty if it lacks the name.
struct ChangedValue {
  std::string name, before, after;
  bool operator==(const ChangedValue&) const = default;
};
BOOST_DESCRIBE_STRUCT(ChangedValue, (), (name, before, after))

/// Numbers of files.
struct ChangedFolder {
  std::string path;
  std::uint64_t added = 0, changed = 0, removed = 0;
  bool operator==(const ChangedFolder&) const = default;
};
BOOST_DESCRIBE_STRUCT(ChangedFolder, (), (path, added, changed, removed))

struct ImageChanges {
  std::vector<std::string> containers{};  ///< Its files are named after the first.
  std::vector<std::string> claimed_names{};
  std::vector<ChangedValue> claimed_labels{}, claimed_packages{}, settings{};
  std::uint64_t files = 0;  ///< in the new image
  std::vector<ChangedFolder> folders{};
  std::vector<std::string> programs{};  ///< files that have become executable
  std::vector<std::string> left_out{};  ///< sentences
};
BOOST_DESCRIBE_STRUCT(ImageChanges, (),
                      (containers, claimed_names, claimed_labels, claimed_packages, settings, files, folders, programs,
                       left_out))

struct ReleaseComparison {
  std::string missing;              ///< why there is none; empty if the rest is set
  std::uint32_t compared_with = 0;  ///< the version that served
  std::vector<ImageChanges> images{};
};
BOOST_DESCRIBE_STRUCT(ReleaseComparison, (), (missing, compared_with, images))

struct FileDifference {
  std::string file;  ///< "CONTAINER:PATH"
  std::string text;  ///< a unified difference, with a line for what it cannot show
};
BOOST_DESCRIBE_STRUCT(FileDifference, (), (file, text))

struct FileDifferences {
  std::vector<FileDifference> files;
  std::uint64_t remaining = 0;  ///< selected files after these
};
BOOST_DESCRIBE_STRUCT(FileDifferences, (), (files, remaining))

}  // namespace holdfast::protocol
