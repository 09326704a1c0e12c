#include "mirror/mysql/engine.h"
#include "mirror/postgres/engine.h"

namespace holdfast::mirror {

const SourceEngine& engine_of(Engine engine) {
  static const PostgresEngine postgres_engine;
  static const mysql::MysqlEngine mysql_engine;
  switch (engine) {
    case Engine::postgres:
      break;
    case Engine::mysql:
      return mysql_engine;
  }
  return postgres_engine;
}

}  // namespace holdfast::mirror
