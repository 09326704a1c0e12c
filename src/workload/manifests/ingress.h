// Reads a release's Ingresses. They are not applied to the cluster: the gateway's HTTPS ports route by them.
#pragma once

#include <boost/json/value.hpp>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace holdfast::workload {

struct IngressRoute {
  std::string ingress;    ///< Ingress/NAME
  std::string host{};     ///< a DNS name, "*.example", or empty for any host
  std::string path{};     ///< empty for the default backend
  bool is_exact = false;  ///< Otherwise `path` is a prefix of whole segments, and only "/" ends in a slash.
  std::string service{};
  std::uint16_t port = 0;

  /// A wildcard stands for exactly one label.
  bool matches(const std::string& name) const;
};

struct Ingresses {
  struct Problem {
    std::string field, why;
  };
  std::vector<IngressRoute> routes;                      ///< No two have the same host, path and type.
  std::map<std::string, std::vector<Problem>> problems;  ///< by Ingress/NAME
  std::vector<std::string> access_controls;              ///< "Ingress/NAME: ANNOTATION", which nothing would enforce
  std::vector<std::string> warnings;                     ///< about the parts that have no effect
};

Ingresses read_ingresses(const boost::json::array& objects);

}  // namespace holdfast::workload
