"""MySQL from conda-forge, for tests. It is installed with micromamba."""
from rig.kafka import install
from rig.mariadb import Mariadb

MYSQL = "mysql-server=9.6"


class Mysql(Mariadb):
    """It makes its own certificate, whose CA is data/ca.pem."""
    user = None  # Nobody else may read the cache.

    def _program(self) -> list[str]:
        home = install(MYSQL.replace("=", "-"), [], "micromamba", "create", "--yes", "--quiet", "--prefix", "./env",
                       "--channel", "conda-forge", MYSQL)
        return [f"{home}/env/bin/mysqld", "--no-defaults", "--user=root", "--mysqlx=OFF", "--skip-log-bin"]

    def _make_data(self) -> None:
        self._prepare([*self._program(), "--initialize-insecure", f"--datadir={self.folder}/data"])
