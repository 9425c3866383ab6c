"""Debian's MariaDB, for tests."""
import signal

from rig.database import Database

SMALL = ["--innodb-log-file-size=16M", "--innodb-buffer-pool-size=64M"]


class Mariadb(Database):
    kind = "mysql"
    last_signal = signal.SIGKILL

    def _program(self) -> list[str]:
        return ["/usr/sbin/mariadbd", "--no-defaults", *SMALL]

    def _make_data(self) -> None:
        self._prepare(["mariadb-install-db", "--no-defaults", f"--datadir={self.folder}/data", "--skip-test-db",
                       "--auth-root-authentication-method=normal", "--skip-name-resolve", *SMALL])

    def _found(self) -> None:
        self._make_data()
        self.start()
        password = self.password.replace("\\", "\\\\").replace("'", "''")
        self.sql(f"DROP USER IF EXISTS root@'127.0.0.1', root@'::1'; CREATE USER causeway IDENTIFIED BY '{password}';"
                 "CREATE DATABASE plant CHARACTER SET utf8mb4; GRANT INSERT, SELECT ON plant.* TO causeway;", None)

    def _server(self) -> list[str]:
        options = {"datadir": self.folder / "data", "socket": self.folder / "socket", "tmpdir": self.folder,
                   "bind_address": "127.0.0.1", "port": self.port, "skip_name_resolve": 1, **self.options}
        return [*self._program(), *(f"--{key}={value}" for key, value in options.items())]

    def client(self, database: str | None = "plant") -> list[str]:
        return ["mariadb", "--no-defaults", f"--socket={self.folder}/socket", "--user=root", "--batch", "--raw",
                "--unbuffered", "--skip-column-names", "--default-character-set=utf8mb4", database or "mysql"]
