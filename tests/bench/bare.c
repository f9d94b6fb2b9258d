// SPDX-License-Identifier: Apache-2.0
// bench_bare <URL> <count> [journal]: posts a small body that many times with libcurl, and prints
// the CPU microseconds per request. No program that uses this libcurl can do much better: it reuses
// one handle, verifies no certificate, and does not count the first request.
//
// With a journal, each request stands alone, and has the syncs of a durable notification.
#include <curl/curl.h>
#include <fcntl.h>
#include <unistd.h>

#include "tests/bench/net.h"

#define BODY_BYTES   700  // about a webhook with one small alert
#define ALERTS_BYTES 6000 // five alerts in a journal
#define RECORD_BYTES 200

static size_t discard(const char *bytes, size_t size, size_t count, void *owner)
{
    (void)bytes, (void)owner;
    return size * count;
}

static void post(CURL *easy)
{
    CURLcode code = curl_easy_perform(easy);
    if (code != CURLE_OK)
        die(curl_easy_strerror(code));
}

static void append_and_sync(int journal, size_t bytes)
{
    static const char RECORDS[ALERTS_BYTES];
    if (write(journal, RECORDS, bytes) != (ssize_t)bytes || fdatasync(journal) != 0)
        die("append to the journal");
}

static void pause_ms(long ms)
{
    nanosleep(&(struct timespec){.tv_nsec = ms * 1000000}, NULL);
}

// The pauses are those of the load alertmanager/lone.
static void notify_durably(CURL *easy, int journal)
{
    append_and_sync(journal, ALERTS_BYTES);
    pause_ms(20);
    append_and_sync(journal, RECORD_BYTES); // the ledger notes that a request begins
    post(easy);
    append_and_sync(journal, RECORD_BYTES); // the notification log
    pause_ms(50);
    append_and_sync(journal, RECORD_BYTES); // the ledger notes the result
    pause_ms(80);
}

int main(int argc, char **argv)
{
    static const char BODY[BODY_BYTES];
    long count = argc == 3 || argc == 4 ? strtol(argv[2], NULL, 10) : 0;
    if (count <= 0)
        die("usage: bench_bare <URL> <count> [journal]");
    int journal = argc == 4 ? open(argv[3], O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600) : -1;
    if (argc == 4 && journal < 0)
        die("open the journal");
    CURL *easy = curl_easy_init();
    curl_easy_setopt(easy, CURLOPT_URL, argv[1]);
    curl_easy_setopt(easy, CURLOPT_PROXY, "");
    curl_easy_setopt(easy, CURLOPT_NOSIGNAL, 1L);
    curl_easy_setopt(easy, CURLOPT_FAILONERROR, 1L);
    curl_easy_setopt(easy, CURLOPT_POSTFIELDS, BODY);
    curl_easy_setopt(easy, CURLOPT_POSTFIELDSIZE, (long)BODY_BYTES);
    curl_easy_setopt(easy, CURLOPT_WRITEFUNCTION, discard);
    curl_easy_setopt(easy, CURLOPT_SSL_VERIFYPEER, 0L);
    curl_easy_setopt(easy, CURLOPT_SSL_VERIFYHOST, 0L);
    post(easy);
    clock_t began = clock();
    for (long i = 0; i < count; i++) {
        if (journal >= 0)
            notify_durably(easy, journal);
        else
            post(easy);
    }
    printf("%f\n", (double)(clock() - began) * 1e6 / CLOCKS_PER_SEC / (double)count);
    curl_easy_cleanup(easy);
    curl_global_cleanup();
    return 0;
}
