"""Debian's PostgreSQL, for tests and benchmarks."""
import signal
from pathlib import Path

from rig.database import Database
from rig.process import require


def program(name: str) -> str:
    found = sorted(Path("/usr/lib/postgresql").glob(f"*/bin/{name}"))
    require(found, f"there is no {name}; install the package postgresql")
    return str(found[-1])


class Postgres(Database):
    kind = "postgres"
    last_signal = signal.SIGQUIT

    def _found(self) -> None:
        self._prepare([program("initdb"), "--pgdata=data", "--username=admin", "--no-sync", "--encoding=UTF8",
                       "--locale=C", "--auth-local=trust", "--auth-host=scram-sha-256"])
        self.start()
        password = self.password.replace("'", "''")
        self.sql(f"CREATE USER causeway PASSWORD '{password}'; CREATE DATABASE plant OWNER causeway;", None)
        self.sql("ALTER DEFAULT PRIVILEGES GRANT INSERT, SELECT ON TABLES TO causeway;"
                 "ALTER DEFAULT PRIVILEGES GRANT USAGE ON SEQUENCES TO causeway;")

    def _server(self) -> list[str]:
        options = {"listen_addresses": "127.0.0.1", "port": self.port, "unix_socket_directories": self.folder,
                   "dynamic_shared_memory_type": "mmap", **self.options}
        return [program("postgres"), "-D", "data", *(f"--{name}={value}" for name, value in options.items())]

    def client(self, database: str | None = "plant") -> list[str]:
        return [program("psql"), "--no-psqlrc", "--quiet", "--no-align", "--tuples-only", "--field-separator=\t",
                "--pset=null=NULL", "--set=ON_ERROR_STOP=1",
                f"host={self.folder} port={self.port} user=admin dbname={database or 'postgres'} client_encoding=UTF8 "
                "options='-c timezone=UTC'"]
