// The part of Pacemaker's configuration (the CIB) that an export needs, and its XML.
#pragma once

#include <map>
#include <string>
#include <vector>

namespace clusterd::exporting {

using CibValues = std::map<std::string, std::string>;

struct CibPrimitive {
    std::string id;
    std::string agent;  // CLASS:TYPE or CLASS:PROVIDER:TYPE
    CibValues parameters;
    std::map<std::string, CibValues> parameters_by_node;
    CibValues meta;
    std::vector<CibValues> operations;
};

// A clone has exactly one primitive.
struct CibResource {
    enum class Kind { primitive, group, clone };
    Kind kind = Kind::primitive;
    std::string id;
    CibValues meta;
    std::vector<CibPrimitive> primitives;
};

struct CibConstraint {
    std::string element;  // rsc_location, rsc_colocation or rsc_order
    CibValues attributes;
    std::string unless_attribute = {};  // The location applies to the nodes on which this attribute is missing or zero.
};

struct Cib {
    CibValues properties;
    std::vector<std::string> nodes;
    std::vector<CibResource> resources;
    std::vector<CibConstraint> constraints;
    CibValues descriptions;  // The key is the id of a group or a primitive.
};

// The id for one of clusterd's names. An id must not start with a digit or a hyphen.
std::string cib_id(std::string const& name);

// The ids that it generates contain "__" and a counter.
std::string cib_xml(Cib const& cib);

}  // namespace clusterd::exporting
