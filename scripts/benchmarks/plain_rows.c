// The yardstick of `scripts/bench sinks`: inserts rows as a program without a hub would, with one
// prepared statement and a transaction for each batch. Prints the seconds that took.
//
//   plain_rows CONNECTION TABLE ROWS BATCH
#include <libpq-fe.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

enum { kColumns = 4, kValueBytesMax = 40 };

static double now_s(void) {
    struct timespec at;
    clock_gettime(CLOCK_MONOTONIC, &at);
    return (double)at.tv_sec + (double)at.tv_nsec / 1e9;
}

static void require(PGconn* connection, PGresult* result) {
    if (PQresultStatus(result) != PGRES_COMMAND_OK) {
        fprintf(stderr, "%s", PQerrorMessage(connection));
        exit(1);
    }
    PQclear(result);
}

int main(int argc, char** argv) {
    if (argc != 5) {
        return 2;
    }
    const long rows = atol(argv[3]);
    const long batch = atol(argv[4]);
    PGconn* connection = PQconnectdb(argv[1]);
    char sql[512];
    snprintf(sql, sizeof sql,
             "INSERT INTO %s (delivery_id, time, device, temp) SELECT * FROM unnest($1::text[], "
             "$2::timestamptz[], $3::text[], $4::float8[]) ON CONFLICT (delivery_id) DO NOTHING",
             argv[2]);
    require(connection, PQprepare(connection, "rows", sql, kColumns, NULL));
    char* arrays[kColumns];
    for (int column = 0; column < kColumns; ++column) {
        arrays[column] = malloc((size_t)batch * kValueBytesMax + 3);
    }
    const double began = now_s();
    for (long first = 0; first < rows; first += batch) {
        char* ends[kColumns] = {arrays[0], arrays[1], arrays[2], arrays[3]};
        for (long n = first; n < first + batch && n < rows; ++n) {
            const char before = n == first ? '{' : ',';
            ends[0] += sprintf(ends[0], "%c0123456789abcdef-%012lx", before, n);
            ends[1] += sprintf(ends[1], "%c2026-01-01T00:00:00.%03ldZ", before, n % 1000);
            ends[2] += sprintf(ends[2], "%c%ld", before, n % 64);
            ends[3] += sprintf(ends[3], "%c21.5", before);
        }
        for (int column = 0; column < kColumns; ++column) {
            sprintf(ends[column], "}");
        }
        require(connection, PQexecPrepared(connection, "rows", kColumns, (const char* const*)arrays,
                                           NULL, NULL, 0));
    }
    printf("%f\n", now_s() - began);
    PQfinish(connection);
    return 0;
}
