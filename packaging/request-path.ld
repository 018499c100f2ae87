/* Puts the functions that run for each request of the load side by side. They run with cold caches, and would otherwise each lie in
   a memory page of their own. The names are from `perf report --no-demangle` of a run of the benchmark `run_cost`. A pattern that
   matches nothing does no harm. */
SECTIONS {
    .text.request : {
        /* The load */
        *(.text._*Ticker3run* .text._*LoadEngine7perform* .text._*LoadEngine9operation*)
        *(.text._*LoadEngine6record* .text._*LoadEngine10start_with* .text._*Schedule*4next* .text._*ConnectionLimit*enter*)
        *(.text._*kv?_read* .text._*17classify_response* .text._*Keyspace6digest* .text._*ClusterView6leader*)
        /* HTTP */
        *(.text._*11load_client* .text._*DefaultHeaders6add_to* .text._*8httparse*)
        *(.text._*4http6header4name* .text._*hash_elem_using* .text._*11try_append2* .text._*15try_reserve_one*)
        *(.text._*9drop_glue*4http6header3map* .text._*5bytes9bytes_mut* .text._*5bytes5bytes* .text._*BytesMut*4drop*)
        *(.text._*SliceRead*9parse_str* .text._*SliceRead*10ignore_str* .text._*skip_to_escape* .text._*15internal_decode*)
        *(.text._*12has_next_key* .text._*14ignore_integer* .text._*7end_map* .text._*6Engine6decode* .text._*14borrow_cow_str*)
        /* TLS */
        *(.text._*12tokio_rustls6client*9TlsStream*poll_* .text._*7read_io* .text._*SyncWriteAdapter*14write_vectored*)
        *(.text._*11CommonState* .text._*Tls13Message??crypter* .text._*DeframerIter* .text._*ChunkVecBuffer8write_to*)
        *(.text._*7message8outbound* .text._*InboundPlainMessage*8try_from* .text._*6client5tls13*13ExpectTraffic*)
        *(.text._*14send_plaintext* .text._*9drop_glueNtNtC*6rustls5error5ErrorE* .text._*4ring*aes_gcm* .text._*4ring6digest*)
        *-aes-gcm-avx2-*.o(.text) *-aesni-*.o(.text) *-sha256-*.o(.text)
        /* The runtime */
        *(.text._*5tokio7runtime2io* .text._*5tokio7runtime4time* .text._*5tokio7runtime6driver*)
        *(.text._*14current_thread7Context* .text._*14current_thread4Core* .text._*14current_thread*Schedule* .text._*4task5waker*)
        *(.text._*3raw8schedule* .text._*10bind_inner* .text._*Sleep5reset* .text._*5SleepNt*6Future4poll* .text._*11AtomicWaker*)
        *(.text._*9TcpStreamNt*poll_* .text._*7oneshot*8Receiver*6Future4poll* .text._*12reap_orphans* .text._*6Notify*)
        /* The standard library, the allocator and musl */
        *(.text._*8Timespec* .text._*8converts9from_utf8* .text._*13from_secs_f64* .text._*5Error4kind* .text._*10noop_waker*)
        *(.text._*9drop_glueNtNtNt*2io5error5ErrorE* .text._*4mpmc*Sender*4send* .text._*__rust_dealloc*)
        *(.text._*4core3fmt5write* .text._*12format_inner* .text._*3numy*8LowerHex3fmt* .text._*12pad_integral*)
        *(.text.mi_w?alloc_small .text.mi_free* .text.*mi_malloc* .text.mi_theap_malloc* .text.mi_bin .text._mi_page_update*)
        *(.text.epoll_*wait .text.sccp .text.__syscall_* .text.__clock_gettime .text.recv* .text.writev .text.ceil .text.*cmp)
        *libc.a:memcpy.*(.text) *libc.a:memset.*(.text)
    }
}
INSERT BEFORE .text;
