//! When a response reached this machine. The kernel records that, so a busy load need not wake up for each
//! response. It reads several at once, which takes far less processor time, because the code for that is then
//! in the cache.

use std::cell::Cell;
use std::io;
use std::os::fd::AsRawFd;
use std::pin::Pin;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::task::{Context, Poll, ready};
use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};
use tokio::io::{AsyncRead, AsyncWrite, Interest, ReadBuf};
use tokio::net::TcpStream;

/// How long a response may be left unread.
pub const UNREAD_MAX: Duration = Duration::from_millis(4);
const AGE_MAX: Duration = UNREAD_MAX.saturating_mul(2);

static KERNEL_RECORDS: AtomicBool = AtomicBool::new(false);
static DIALOGUES: AtomicUsize = AtomicUsize::new(0);

tokio::task_local! {
    static ARRIVED: Cell<Option<Instant>>;
}

/// Held during a handshake, or an operation of several requests. Its next step waits for a response, so none
/// may be left unread.
pub struct Dialogue(());

impl Dialogue {
    pub fn begin() -> Self {
        DIALOGUES.fetch_add(1, Ordering::Relaxed);
        Self(())
    }
}

impl Drop for Dialogue {
    fn drop(&mut self) {
        DIALOGUES.fetch_sub(1, Ordering::Relaxed);
    }
}

/// Whether no latency would grow if responses were left unread for [`UNREAD_MAX`].
pub fn may_read_late() -> bool {
    KERNEL_RECORDS.load(Ordering::Relaxed) && DIALOGUES.load(Ordering::Relaxed) == 0
}

/// Also returns when the last bytes arrived that `work` has read through a `LoadClient`.
pub async fn with_arrival<T>(work: impl Future<Output = T>) -> (T, Option<Instant>) {
    ARRIVED.scope(Cell::new(None), async { (work.await, ARRIVED.with(Cell::get)) }).await
}

/// The kernel records the time of day. The limit keeps the error small if somebody sets the clock just then.
fn as_instant(recorded: SystemTime) -> Instant {
    let age = recorded.elapsed().unwrap_or_default();
    Instant::now() - age.min(AGE_MAX)
}

pub struct TimedStream(TcpStream);

impl TimedStream {
    pub fn new(stream: TcpStream) -> Self {
        let on: libc::c_int = 1;
        // SAFETY: the value is an `int` that outlives the call. Without the option, no read has a time.
        unsafe {
            let value = (&raw const on).cast();
            let length = size_of_val(&on) as libc::socklen_t;
            libc::setsockopt(stream.as_raw_fd(), libc::SOL_SOCKET, libc::SO_TIMESTAMPNS, value, length);
        }
        Self(stream)
    }

    /// The number of bytes, and when the last of them arrived.
    fn receive(&self, room: &mut [u8]) -> io::Result<(usize, Option<SystemTime>)> {
        #[repr(C)]
        struct Control {
            header: libc::cmsghdr,
            time: libc::timespec,
        }
        // SAFETY: both consist of numbers and pointers, for which zero is valid.
        let (mut control, mut message): (Control, libc::msghdr) = unsafe { std::mem::zeroed() };
        let mut data = libc::iovec { iov_base: room.as_mut_ptr().cast(), iov_len: room.len() };
        message.msg_iov = &raw mut data;
        message.msg_iovlen = 1;
        message.msg_control = (&raw mut control).cast();
        message.msg_controllen = size_of::<Control>() as _;
        // SAFETY: the message points to `room` and `control` with their sizes, and all outlive the call.
        let bytes = unsafe { libc::recvmsg(self.0.as_raw_fd(), &raw mut message, 0) };
        let bytes = usize::try_from(bytes).map_err(|_| io::Error::last_os_error())?;
        let Control { header, time } = control;
        let has_time = (header.cmsg_level, header.cmsg_type) == (libc::SOL_SOCKET, libc::SCM_TIMESTAMPNS);
        Ok((bytes, has_time.then(|| UNIX_EPOCH + Duration::new(time.tv_sec as u64, time.tv_nsec as u32))))
    }
}

impl AsyncRead for TimedStream {
    fn poll_read(self: Pin<&mut Self>, context: &mut Context, buffer: &mut ReadBuf) -> Poll<io::Result<()>> {
        loop {
            ready!(self.0.poll_read_ready(context))?;
            let room = buffer.initialize_unfilled();
            let mut received = None;
            let outcome = self.0.try_io(Interest::READABLE, || {
                let (bytes, _) = *received.insert(self.receive(room)?);
                // A short read has emptied the socket. Telling the runtime saves the call that would find
                // that out.
                if (1..room.len()).contains(&bytes) { Err(io::ErrorKind::WouldBlock.into()) } else { Ok(()) }
            });
            match (received, outcome) {
                (Some((bytes, recorded)), _) => {
                    KERNEL_RECORDS.fetch_or(recorded.is_some(), Ordering::Relaxed);
                    let _ = ARRIVED.try_with(|arrived| arrived.set(recorded.map(as_instant)));
                    buffer.advance(bytes);
                    return Poll::Ready(Ok(()));
                }
                (None, Err(error)) if error.kind() == io::ErrorKind::WouldBlock => {}
                (None, outcome) => return Poll::Ready(outcome),
            }
        }
    }
}

impl AsyncWrite for TimedStream {
    fn poll_write(mut self: Pin<&mut Self>, context: &mut Context, bytes: &[u8]) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.0).poll_write(context, bytes)
    }

    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        context: &mut Context,
        pieces: &[io::IoSlice],
    ) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.0).poll_write_vectored(context, pieces)
    }

    fn poll_flush(mut self: Pin<&mut Self>, context: &mut Context) -> Poll<io::Result<()>> {
        Pin::new(&mut self.0).poll_flush(context)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, context: &mut Context) -> Poll<io::Result<()>> {
        Pin::new(&mut self.0).poll_shutdown(context)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::io::Write;
    use std::net::TcpListener;
    use tokio::io::AsyncReadExt;

    async fn connected() -> (TimedStream, std::net::TcpStream) {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let stream = TcpStream::connect(listener.local_addr().unwrap()).await.unwrap();
        (TimedStream::new(stream), listener.accept().unwrap().0)
    }

    #[tokio::test]
    async fn bytes_that_are_read_late_have_the_time_of_their_arrival() {
        let (mut stream, mut server) = connected().await;
        // The kernel begins to record a moment after the first socket has asked for it.
        for _ in 0..1_000 {
            let before = Instant::now();
            server.write_all(b"a").unwrap();
            std::thread::sleep(UNREAD_MAX / 2);
            let woken = Instant::now();
            let (byte, arrived) = with_arrival(stream.read_u8()).await;
            assert_eq!(byte.unwrap(), b'a');
            assert!(arrived.is_none_or(|arrived| arrived >= before));
            if arrived.is_some_and(|arrived| arrived < woken) {
                return;
            }
        }
        panic!("every read had the time of the read, or none");
    }

    #[test]
    fn a_clock_that_is_set_moves_no_arrival_beyond_the_limit() {
        let before = Instant::now();
        let hour = Duration::from_secs(3_600);
        for recorded in [SystemTime::now() - hour, SystemTime::now() + hour] {
            let arrived = as_instant(recorded);
            assert!((before - AGE_MAX..=Instant::now()).contains(&arrived));
        }
    }

    #[tokio::test]
    async fn all_bytes_and_the_end_are_read_whatever_their_pieces() {
        let (mut stream, mut server) = connected().await;
        let sent: Vec<_> = (0..300_000_u32).map(|number| number as u8).collect();
        let pieces = sent.clone();
        std::thread::spawn(move || pieces.chunks(977).for_each(|piece| server.write_all(piece).unwrap()));
        let mut read = Vec::new();
        stream.read_to_end(&mut read).await.unwrap();
        assert!(read == sent);
    }

    #[test]
    fn nothing_is_read_late_during_a_dialogue() {
        KERNEL_RECORDS.store(true, Ordering::Relaxed);
        let _dialogue = Dialogue::begin();
        assert!(!may_read_late());
    }
}
