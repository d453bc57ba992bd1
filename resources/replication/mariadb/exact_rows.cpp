#include "resources/replication/mariadb/exact_rows.hpp"

#include "clusterd/platform/os/files.hpp"

#include <fmt/format.h>
#include <sodium.h>

#include <algorithm>
#include <array>
#include <utility>

namespace clusterd::mariadb {
namespace {

constexpr std::size_t insert_size = 1U << 20;
constexpr char const* reading_settings =
    "SET time_zone = '+00:00', character_set_results = NULL, sql_big_selects = 1, net_write_timeout = 60";

struct CopiedColumn {
    enum class Form : std::uint8_t { bytes, text, number, computed };

    std::string name;
    std::string expression;
    Form form = Form::bytes;
};

CopiedColumn copied_column(Row& column) {
    using Form = CopiedColumn::Form;
    auto const has_type = [&](std::initializer_list<std::string_view> types) {
        return std::ranges::count(types, column["type"]) != 0;
    };
    CopiedColumn copied{sql_identifier(column["name"]), sql_identifier(column["name"])};
    if (has_type({"float", "double"})) copied.expression = "CAST(" + copied.name + " AS DOUBLE)";
    if (has_type({"tinyint", "smallint", "mediumint", "int", "bigint", "decimal", "float", "double", "date", "time", "datetime",
                  "timestamp", "year", "uuid", "inet4", "inet6"}))
        copied.form = Form::text;
    if (has_type({"enum", "set", "bit"})) copied = {copied.name, "CAST(" + copied.name + " AS UNSIGNED)", Form::number};
    if (column["extra"].starts_with("STORED")) copied.form = Form::computed;
    return copied;
}

void append_literal(std::string& text, std::optional<std::string_view> value, CopiedColumn::Form form) {
    if (!value) {
        text += "NULL";
    } else if (form == CopiedColumn::Form::bytes) {
        constexpr std::string_view digits = "0123456789abcdef";
        text += "x'";
        for (char const each : *value) {
            text += digits[static_cast<unsigned char>(each) / 16U];
            text += digits[static_cast<unsigned char>(each) % 16U];
        }
        text += '\'';
    } else {
        text += form == CopiedColumn::Form::text ? literal(*value) : std::string(*value);
    }
}

// The sum of these does not depend on the order of the rows.
std::uint64_t digest_of_row(RawRow const& row) {
    std::array<std::uint64_t, 2> chain{1, 0};
    for (auto const& value : row) {
        auto const key = chain;
        std::string_view const bytes = value.value_or("");
        crypto_shorthash(reinterpret_cast<unsigned char*>(chain.data()), reinterpret_cast<unsigned char const*>(bytes.data()),
                         bytes.size(), reinterpret_cast<unsigned char const*>(key.data()));
        chain[1] = value ? 0 : 1;
    }
    return chain[0] + chain[1];
}

// Returns the digest of the rows.
Result<std::uint64_t> write_inserts(Session& primary, std::string const& query, Part const& table,
                                    std::vector<CopiedColumn> const& columns, ExactRows::Sink const& sink) {
    std::string names;
    for (CopiedColumn const& column : columns)
        if (column.form != CopiedColumn::Form::computed) names += (names.empty() ? "" : ",") + column.name;
    std::string const head = fmt::format("INSERT INTO {} ({}) VALUES (", table.sql_name(), names);
    std::string text;
    std::uint64_t digest = 0;
    auto const flush = [&] { return text.empty() ? Done{} : sink(std::exchange(text, {})); };
    auto done = primary.stream(query, [&](RawRow const& row) {
        digest += digest_of_row(row);
        text += text.empty() ? head : ",\n(";
        for (std::size_t index = 0, count = 0; index < columns.size(); ++index) {
            if (columns[index].form == CopiedColumn::Form::computed) continue;
            if (count++ != 0) text += ',';
            append_literal(text, row.at(index), columns[index].form);
        }
        text += ')';
        return text.size() < insert_size ? Done{} : flush();
    });
    if (done) done = flush();
    if (!done) return Error{"the " + table.label() + ": " + done.error()};
    return digest;
}

}  // namespace

Result<Done> ExactRows::write(Session& primary, int file) {
    Sink const sink = [file](std::string const& statement) { return os::write_all(file, statement + ";\n"); };
    auto done = sink(std::string("SET NAMES utf8mb4; ") + loading_settings);
    if (!done) return done;
    auto tables = primary.query(
        "SELECT TABLE_SCHEMA AS db, TABLE_NAME AS name, TABLE_TYPE AS type FROM information_schema.TABLES "
        "WHERE BINARY TABLE_SCHEMA NOT IN ('information_schema', 'performance_schema', 'mysql', 'sys') AND "
        "TABLE_TYPE IN ('BASE TABLE', 'SYSTEM VERSIONED') AND IFNULL(ENGINE, '') NOT IN "
        "('BLACKHOLE', 'CONNECT', 'FEDERATED', 'MEMORY', 'MRG_MyISAM', 'OQGRAPH', 'S3', 'SPHINX', 'SPIDER')",
        forever);
    if (!tables) return tables.failure();
    for (Row& table : *tables)
        if (done = write_table(primary, {table["db"], table["name"]}, table["type"] == "SYSTEM VERSIONED", sink); !done) break;
    return done;
}

// The end of a current row of a versioned table is the largest TIMESTAMP, which depends on the series. So it is not copied.
Result<Done> ExactRows::write_table(Session& primary, Part const& table, bool versioned, Sink const& sink) {
    if (auto set = primary.run({reading_settings}, forever); !set) return set;
    auto described = primary.query(
        fmt::format("SELECT COLUMN_NAME AS name, DATA_TYPE AS type, EXTRA AS extra, GENERATION_EXPRESSION AS generation FROM "
                    "information_schema.COLUMNS WHERE TABLE_SCHEMA = {} AND TABLE_NAME = {} ORDER BY ORDINAL_POSITION",
                    literal(table.database), literal(table.table)),
        forever);
    if (!described) return described.failure();
    if (described->empty()) return Error{"the " + table.label() + " cannot be opened"};
    std::vector<CopiedColumn> columns;
    std::map<std::string, std::string> period{{"ROW START", "row_start"}, {"ROW END", "row_end"}};
    for (Row& column : *described) {
        if (period.contains(column["generation"]))
            period[column["generation"]] = sql_identifier(column["name"]);
        else if (!column["extra"].starts_with("VIRTUAL"))
            columns.push_back(copied_column(column));
    }
    auto const copy = [&](std::string const& selection) -> Result<Done> {
        std::string query = "SELECT ";
        for (CopiedColumn const& column : columns) query += column.expression + ", ";
        query += "1 FROM " + table.sql_name() + selection;
        auto const digest = write_inserts(primary, query, table, columns, sink);
        if (!digest) return digest.failure();
        written_.push_back({table, query, *digest});
        return Done{};
    };
    if (versioned) columns.push_back({period["ROW START"], period["ROW START"], CopiedColumn::Form::text});
    if (auto copied = copy(""); !copied || !versioned) return copied;
    columns.push_back({period["ROW END"], period["ROW END"], CopiedColumn::Form::text});
    return copy(" FOR SYSTEM_TIME ALL WHERE " + period["ROW END"] + " < TIMESTAMP '2038-01-19 03:14:07'");
}

Result<Done> ExactRows::verify(Session& loaded) const {
    if (auto set = loaded.run({reading_settings}, forever); !set) return set;
    for (Written const& each : written_) {
        std::uint64_t digest = 0;
        auto const read = loaded.stream(each.query, [&](RawRow const& row) -> Result<Done> {
            digest += digest_of_row(row);
            return Done{};
        });
        if (!read) return Error{"cannot read the loaded " + each.table.label() + ": " + read.error()};
        if (digest != each.digest)
            return Error{"a dump cannot copy the " + each.table.label() +
                         " exactly; install mariadb-backup and the same MariaDB series on both nodes"};
    }
    return Done{};
}

}  // namespace clusterd::mariadb
