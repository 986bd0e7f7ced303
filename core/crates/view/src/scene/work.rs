//! Shows the start and the end of work that has no data.

use locklab_checker::work_name;
use locklab_explain::names;
use locklab_history::wire::ClientId;
use locklab_history::{Access, WorkEvent, WorkPlace};
use locklab_i18n::tr;

use super::builder::Builder;
use super::lanes::cell_owner;
use super::{Element, LaneOwner, MarkKind, Point, Prominence, Tone};

impl Builder<'_> {
    pub(super) fn on_work(&mut self, point: Point, client: ClientId, event: WorkEvent) -> Element {
        if let WorkEvent::Started { place: WorkPlace::Database(request), .. } = event
            && let Some(sent) = self.requests.last_sent(client, request, point.event as usize)
            && let Some(index) = self.exchange_at(sent)
        {
            let exchange = &mut self.scene.exchanges[index as usize];
            exchange.executed.get_or_insert(point);
            exchange.access = Some(Access::Work);
            exchange.blocked_description = Some(exchange.description.clone());
            return Element::Exchange(index);
        }
        let cell = self.header.clients[usize::from(client.0)].cell.unwrap_or_default();
        let (name, work) = (names::client(self.header, client), work_name(self.header, cell));
        let owner = LaneOwner::Client(client);
        match event {
            // The step has its own bar.
            WorkEvent::Started { .. } => {
                self.add_note(owner, point, Prominence::Low, tr!("{name} runs {work}", name, work))
            }
            WorkEvent::JobDone { .. } => {
                let description = tr!("{name} completes {work}", name, work);
                self.add_mark(
                    owner,
                    point,
                    MarkKind::Note,
                    Tone::Client(client),
                    Prominence::High,
                    tr!("job done"),
                    description,
                )
            }
            WorkEvent::Stopped { place: WorkPlace::Client } => {
                self.add_note(owner, point, Prominence::Normal, tr!("{name} stops running {work}", name, work))
            }
            WorkEvent::Stopped { place: WorkPlace::Database(_) } => {
                let (owner, tone) = (cell_owner(self.header, cell), Tone::Client(client));
                let description = tr!("the database stops running {work} for {name}", name, work);
                self.add_mark(owner, point, MarkKind::Note, tone, Prominence::High, tr!("statement ends"), description)
            }
        }
    }
}
