// What the kernel shows of the disk that a folder is on.
#pragma once

#include <filesystem>
#include <string>
#include <vector>

#include "server/doctor/doctor.h"

namespace holdfast::doctor {

/// It is empty for a file system without a block device, such as NFS, of which nothing is known.
struct DiskFacts {
  std::vector<std::string> encrypted, plain;  ///< the devices at the bottom, by whether dm-crypt lies above them
  std::vector<std::string> shared;            ///< RBD images that another machine can map and write meanwhile
};

/// `device` is a block device's folder in sysfs.
DiskFacts describe_device(const std::filesystem::path& device);
/// The path need not exist yet.
DiskFacts describe_disk_of(std::filesystem::path path);
/// `contents` is a plural, such as "the root keys".
std::vector<Check> check_disk(const std::string& contents, const DiskFacts& disk);

}  // namespace holdfast::doctor
