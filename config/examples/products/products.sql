select sku, name, material, price from product;
