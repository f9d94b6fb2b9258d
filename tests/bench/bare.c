// SPDX-License-Identifier: Apache-2.0
// bench_bare <URL> <count>: posts a small body that many times with libcurl, and prints the CPU
// microseconds per request. No program that uses this libcurl can do much better: it reuses one
// handle, verifies no certificate, and does not count the first request.
#include <curl/curl.h>

#include "tests/bench/net.h"

#define BODY_BYTES 700 // about a webhook with one alert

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

int main(int argc, char **argv)
{
    static const char BODY[BODY_BYTES];
    long count = argc == 3 ? strtol(argv[2], NULL, 10) : 0;
    if (count <= 0)
        die("usage: bench_bare <URL> <count>");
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
    for (long i = 0; i < count; i++)
        post(easy);
    printf("%f\n", (double)(clock() - began) * 1e6 / CLOCKS_PER_SEC / (double)count);
    curl_easy_cleanup(easy);
    curl_global_cleanup();
    return 0;
}
