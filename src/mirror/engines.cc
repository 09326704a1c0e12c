#include "mirror/mysql/engine.h"
#include "mirror/postgres/engine.h"

namespace holdfast::mirror {

const SourceEngine& engine_of(Engine engine) {
  static const PostgresEngine kPostgres;
  static const mysql::MysqlEngine kMysql;
  switch (engine) {
    case Engine::postgres:
      break;
    case Engine::mysql:
      return kMysql;
  }
  return kPostgres;
}

}  // namespace holdfast::mirror
