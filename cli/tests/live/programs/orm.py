"""The code that the skill's ORM examples describe, on SQLAlchemy 1.4 or later.

Usage: orm.py DATABASE_URL EXAMPLE [fixed]

Serves two requests, which have both loaded the row before either goes on, and prints the number of charges or sales.
"""

import sys
from concurrent.futures import ThreadPoolExecutor
from threading import Barrier

from sqlalchemy import Column, Integer, String, create_engine, select
from sqlalchemy.orm import Session, declarative_base
from sqlalchemy.orm.exc import StaleDataError

Base = declarative_base()
both_loaded = Barrier(2, timeout=60)


class Invoice(Base):
    __tablename__ = "invoice"
    id = Column(Integer, primary_key=True)
    state = Column(String)
    version = Column(Integer)
    __mapper_args__ = {"version_id_col": version}


class Item(Base):
    __tablename__ = "item"
    id = Column(Integer, primary_key=True)
    stock = Column(Integer)


def pay(session, is_fixed):
    """Returns the number of charges."""
    charges = 0
    invoice = session.get(Invoice, 1)
    both_loaded.wait()
    try:
        if invoice.state == "open":
            invoice.state = "paid"
            if is_fixed:
                session.flush()
            charges += 1
        session.commit()
    except StaleDataError:
        session.rollback()
    return charges


def buy(session, is_fixed):
    """Returns the number of sales."""
    # The session remembers an object only while something refers to it, as this variable does.
    item = session.get(Item, 1)
    both_loaded.wait()
    query = select(Item).where(Item.id == 1).with_for_update().execution_options(populate_existing=is_fixed)
    item = session.execute(query).scalar_one()
    if item.stock == 0:
        return 0
    item.stock -= 1
    session.commit()
    return 1


def main(url, example, variant=None):
    handler = {"orm-late-write": pay, "orm-second-read": buy}[example]
    engine = create_engine(url)
    Base.metadata.drop_all(engine)
    Base.metadata.create_all(engine)
    with Session(engine) as session, session.begin():
        session.add_all([Invoice(id=1, state="open"), Item(id=1, stock=1)])

    def serve(_request):
        with Session(engine) as session:
            return handler(session, variant == "fixed")

    with ThreadPoolExecutor(2) as pool:
        print(sum(pool.map(serve, range(2))))


main(*sys.argv[1:])
