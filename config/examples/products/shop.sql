-- The sample table of config/manual/backfills.md.
create type category as enum ('Lighting', 'Furniture', 'Kitchen', 'Decor');

create table product (
	sku          text primary key,
	name         text not null,
	material     text not null,
	price        numeric(10, 2) not null,
	-- The listing, which write-back fills in.
	title        text,
	bullets      text[],
	category     category,
	listed_price numeric
);

insert into product (sku, name, material, price) values
	('A-1', 'Desk lamp', 'brass', 89.00),
	('B-2', 'Throw blanket', 'wool', 120.00),
	('C-3', 'Side table', 'oak', 240.00);
