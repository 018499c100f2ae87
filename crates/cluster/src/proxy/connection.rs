//! One connection through a proxy, from its handshake to its end.

use super::copy_bytes::{FailedEnd, Pump};
use super::link_state::{Direction, Network};
use std::net::SocketAddr;
use std::sync::Arc;
use tokio::net::TcpStream;
use tokio::time::{Instant, sleep_until};
use vaultquake_model::Party;

/// The two parties of a connection, and the address on which the dialled one really listens.
pub struct Line {
    pub network: Arc<Network>,
    pub from: Party,
    pub to: Party,
    pub behind: SocketAddr,
    /// Whether this is a probe connection. It behaves like packets in one direction: it has no handshake and
    /// no acknowledgements.
    pub is_probe: bool,
}

enum End {
    /// Both ends have closed the connection normally.
    Closed,
    Reset,
    /// One end is gone. The other end learns it once the direction towards it is open.
    Gone(Box<Direction>),
}

pub async fn carry(line: Line, mut accepted: TcpStream) {
    let _counted = if line.is_probe { None } else { Some(line.network.count(&line.from, &line.to)) };
    let way = Direction::new(&line.network, &line.from, &line.to, line.is_probe);
    let mut there = Pump::new(way.clone());
    if !line.is_probe && !shake_hands(way.clone(), &mut there, &mut accepted).await {
        return reset(&[&accepted]);
    }
    let Ok(mut dialled) = TcpStream::connect(line.behind).await else {
        return reset(&[&accepted]);
    };
    // Otherwise the kernel would delay small pieces of data, which would slow down every round trip.
    let _ = (accepted.set_nodelay(true), dialled.set_nodelay(true));
    match exchange(way, there, &mut accepted, &mut dialled).await {
        End::Closed => {}
        End::Reset => reset(&[&accepted, &dialled]),
        End::Gone(mut way) => {
            way.refresh();
            while way.is_cut() && !way.is_rejected() {
                way.changed().await;
            }
            reset(&[&accepted, &dialled]);
        }
    }
}

/// Waits until a handshake would have succeeded: until both directions have been open for one round trip.
/// Returns false if the connection was rejected, or if the dialler gave up.
async fn shake_hands(mut way: Direction, there: &mut Pump, accepted: &mut TcpStream) -> bool {
    let (source, _) = accepted.split();
    let mut shaken_at = None;
    loop {
        way.refresh();
        if way.is_rejected() {
            return false;
        }
        if way.is_cut() || way.is_cut_back() {
            shaken_at = None;
            // The dialler has closed the connection, so there is no reason to keep it until the heal.
            if there.has_ended() {
                return false;
            }
            tokio::select! {
                () = way.changed() => {}
                read = there.read(&source) => if read.is_err() { return false },
            }
            continue;
        }
        let now = Instant::now();
        let until = *shaken_at.get_or_insert(now + way.there.delay.0 + way.back.delay.0);
        if until <= now {
            return true;
        }
        tokio::select! {
            () = way.changed() => shaken_at = None,
            () = sleep_until(until) => {}
        }
    }
}

async fn exchange(way: Direction, mut there: Pump, accepted: &mut TcpStream, dialled: &mut TcpStream) -> End {
    let mut watched = way.clone();
    let reversed = way.reversed();
    let mut back = Pump::new(reversed.clone());
    let (from_dialler, mut to_dialler) = accepted.split();
    let (from_dialled, mut to_dialled) = dialled.split();
    let both = async {
        tokio::try_join!(
            async { there.run(&from_dialler, &mut to_dialled).await.map_err(|end| end == FailedEnd::Source) },
            async { back.run(&from_dialled, &mut to_dialler).await.map_err(|end| end == FailedEnd::Target) },
        )
    };
    let rejected = async {
        watched.refresh();
        while !watched.is_rejected() {
            watched.changed().await;
        }
    };
    tokio::select! {
        biased;
        () = rejected => End::Reset,
        ended = both => match ended {
            Ok(_) => End::Closed,
            Err(is_dialler_gone) => End::Gone(Box::new(if is_dialler_gone { way } else { reversed })),
        },
    }
}

/// Makes the connections end with a reset instead of a normal close when they are dropped. Unsent data is
/// discarded.
fn reset(streams: &[&TcpStream]) {
    for stream in streams {
        let _ = stream.set_zero_linger();
    }
}
